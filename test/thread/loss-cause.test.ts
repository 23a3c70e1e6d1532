import { expect, it } from 'vitest';
import { readyCluster } from '../node/client.ts';
import { HoldingProcess } from '../sim/losses/holding-process.ts';

it('after a block, a loss names the last outage that the thread has seen, and not the first', () => {
  const { cluster, leader } = readyCluster();
  const ttlMs = 6 * cluster.timings.electionTimeoutMs;
  const holder = new HoldingProcess(cluster, { mode: 'embedded', nodeId: leader, ttlMs, blockMsMax: 3 * ttlMs });
  holder.acquire('x', undefined);

  holder.application.pause();
  cluster.time.advance(ttlMs / 2);
  cluster.isolate(leader);
  cluster.time.advance(2 * ttlMs);
  holder.application.resume();
  cluster.time.until(() => holder.loss !== undefined, ttlMs, 'the holder learns of the loss');

  expect(holder.loss?.message).toMatch(/no node was reachable in time: .*it hears from no other node/);
});
