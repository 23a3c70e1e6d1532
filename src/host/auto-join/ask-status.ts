import { type Dial, RemoteGateway } from '../../client/index.ts';
import type { NodeStatus } from '../../gateway/index.ts';
import { decodeStatus } from '../../gateway/index.ts';

type ProbeOptions = Pick<
  ConstructorParameters<typeof RemoteGateway>[0],
  'clock' | 'random' | 'logger' | 'label' | 'insecure' | 'tls' | 'dial'
>;

/** How long a node may take for each step of the connection, and then to say who it is, in milliseconds. */
const probeMs = 2_000;

/** Asks one node for its status, whatever its state. */
export function probe(address: string, options: ProbeOptions, done: (status: NodeStatus | undefined) => void): void {
  const { clock } = options;
  let timer = clock.after(probeMs, () => finish(undefined));
  const progressed = (): void => {
    timer.cancel();
    timer = clock.after(probeMs, () => finish(undefined));
  };
  // Only the first attempt gains time. Otherwise a proxy that accepts and closes connections would keep the probe going.
  const dial: Dial = (call) => options.dial(call.attempt === 0 ? { ...call, progressed } : call);
  const gateway = new RemoteGateway({
    ...options,
    dial,
    endpoints: [address],
    isFixed: true,
    clusterId: undefined,
    requireLeader: false,
    pingIntervalMs: probeMs,
  });
  let isOver = false;
  const finish = (status: NodeStatus | undefined): void => {
    if (isOver) return;
    isOver = true;
    timer.cancel();
    gateway.close();
    done(status);
  };
  gateway.start(() => {
    gateway.query({ kind: 'status' }, (outcome) => finish(outcome.ok ? statusIn(outcome.value) : undefined));
  });
}

/** Something else may answer at an address that was discovered. */
function statusIn(value: unknown): NodeStatus | undefined {
  try {
    return decodeStatus(value);
  } catch {
    return undefined;
  }
}
