import { expect, it } from 'vitest';
import { ProcessCluster } from './process-cluster.ts';

it('a leader that is cut off is replaced, and a lock that it granted stays held', async () => {
  await using cluster = await ProcessCluster.start(['a', 'b', 'c'], { links: {} });
  await using client = await cluster.connect();
  const handle = await client.acquireLock('job');
  const former = await cluster.leader();
  const others = cluster.ids.filter((id) => id !== former);

  for (const other of others) cluster.links.cut(former, other);
  const next = await cluster.leader(others);
  cluster.links.heal();

  await expect.poll(async () => (await cluster.status(former))?.leader).toBe(next);
  expect(await client.verify(handle)).toBe(true);
});
