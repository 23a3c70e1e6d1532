import type { Dial } from '../../../src/client/index.ts';
import type { NodeClock, SimulatedCluster } from '../../../src/testing/index.ts';

const dialTimeoutMs = 2_000;

/**
 * Opens the streams of a client on `host`. An attempt across a cut times out without a trace. The simulated network would
 * repeat each of them until the cut ends, which takes minutes here.
 */
export function dialOf(cluster: SimulatedCluster, host: string, clock: NodeClock): Dial {
  const dial = cluster.dialFrom(host, clock);
  return (options) => {
    const [other = ''] = options.endpoint.split(':');
    if (!cluster.isCut(host, other) && !cluster.isCut(other, host)) return dial(options);
    let isOver = false;
    const finish = (text: string): void => {
      if (isOver) return;
      isOver = true;
      options.handlers.closed({ text, refused: undefined });
    };
    clock.after(options.dialTimeoutMs ?? dialTimeoutMs, () => finish('no answer in time'));
    return { send: () => !isOver, close: () => clock.soon(() => finish('closed')) };
  };
}
