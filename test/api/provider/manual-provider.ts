import { onTestFinished } from 'vitest';
import { Provider } from '../../../src/api/provider/provider.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { type Host, HostInbox } from '../../../src/host/contract/index.ts';
import { type Logger, silentLogger } from '../../../src/platform/index.ts';
import { ttlMs } from '../../session/process.ts';
import { countingRandom, type VirtualClock } from '../virtual-clock.ts';

interface ManualParts {
  readonly gateway: Gateway;
  readonly clock: VirtualClock;
  readonly logger?: Logger;
  /** With it, the test speaks for the host. */
  readonly inbox?: HostInbox;
}

/** A provider on a clock that the test advances. It is closed at the end of the test. */
export function manualProvider({
  gateway,
  clock,
  logger = silentLogger,
  inbox = new HostInbox(),
}: ManualParts): Provider {
  const host: Host = {
    gateway,
    clock,
    random: countingRandom(),
    outage: undefined,
    stoppedBy: undefined,
    role: 'client',
    node: undefined,
    server: undefined,
    drain: () => undefined,
    retire: () => undefined,
    reload: async () => undefined,
    shutDown: async () => undefined,
  };
  const provider = new Provider(
    { host, inbox, label: 'p', settings: { logger, sessionTtl: ttlMs, closeTimeout: 0 } },
    {
      isHome: false,
      measured: { type: 'client', clusterId: () => undefined, node: undefined },
      shutDown: host.shutDown,
    },
  );
  onTestFinished(async () => {
    const closed = provider.close();
    clock.pass(1);
    await closed;
  });
  return provider;
}
