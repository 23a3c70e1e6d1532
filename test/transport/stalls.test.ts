import { expect, it } from 'vitest';
import { nodeIds, ProxiedCluster } from './proxied-cluster.ts';

// `scenarios/faults.test.ts` has other faults, by chance.

it('every node gets locks again after the connection for log entries to one has stalled', async () => {
  const cluster = await ProxiedCluster.start();
  const to = nodeIds.find((nodeId) => nodeId !== cluster.leader);
  try {
    // Long enough for a ping, and too short for the end of the connection.
    await cluster.suffer([{ how: 'hold', kind: 'bulk', to, nth: undefined, startsAfterMs: 0, lastsMs: 800 }]);
    expect(await cluster.grants('after the stall')).toBeGreaterThan(0);
  } finally {
    await cluster.close();
  }
});
