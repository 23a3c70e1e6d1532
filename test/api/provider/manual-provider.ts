import { onTestFinished } from 'vitest';
import type { Provider, ProviderDeps } from '../../../src/api/provider/provider.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { type Logger, silentLogger } from '../../../src/platform/index.ts';
import { ttlMs } from '../../session/process.ts';
import { countingRandom, type VirtualClock } from '../virtual-clock.ts';

/** A provider of the class `Kind` on a clock that the test advances. It is closed at the end of the test. */
export function manualProvider<P extends Provider>(
  Kind: new (deps: ProviderDeps) => P,
  { gateway, clock, logger = silentLogger }: { gateway: Gateway; clock: VirtualClock; logger?: Logger },
): P {
  const provider = new Kind({
    gateway,
    clock,
    logger,
    random: countingRandom(),
    label: 'p',
    isHome: false,
    sessionTtlMs: ttlMs,
    closeTimeoutMs: 0,
    measured: { type: 'client', clusterId: () => undefined, node: undefined },
    shutDown: () => undefined,
  });
  onTestFinished(async () => {
    const closed = provider.close();
    clock.pass(1);
    await closed;
  });
  return provider;
}
