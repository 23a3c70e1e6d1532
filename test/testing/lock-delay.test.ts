import { expect, it } from 'vitest';
import { start } from './start.ts';

it('a lock whose holder was cut off is granted after its lock-delay, which a new leader goes on counting', async () => {
  const cluster = await start({ sessionTtl: 5_000 });
  const leader = cluster.leader ?? 'a';
  const [other = ''] = cluster.nodeIds.filter((id) => id !== leader);
  const client = cluster.client('holder');
  const held = await cluster.settle(client.acquireLock('x', { lockDelay: 30_000 }));
  let grantedAt = Number.NaN;
  const next = cluster
    .node(other)
    .acquireLock('x')
    .then((handle) => {
      grantedAt = cluster.now;
      return handle;
    });
  cluster.isolate('holder');
  let heldAt = cluster.now;
  let seen = await cluster.settle(cluster.node(other).inspect('x'));
  while (seen?.lockDelay === null) {
    const askedAt = cluster.now;
    seen = await cluster.settle(cluster.node(other).inspect('x'));
    if (seen?.lockDelay === null) heldAt = askedAt;
    await cluster.advance(100);
  }

  await cluster.advance(20_000);
  cluster.kill(leader);
  await cluster.settle(next);

  expect(held.signal.aborted).toBe(true);
  expect(seen).toMatchObject({ holders: [], waiting: 1, lockDelay: 30_000 });
  expect(grantedAt - heldAt).toBeGreaterThan(30_000);
  expect(grantedAt - heldAt).toBeLessThan(31_000);
});

it('a lock whose node was killed and restarted has a lock delay, and so has one whose node was closed', async () => {
  const cluster = await start();
  const leader = cluster.leader ?? 'a';
  const [one = '', two = ''] = cluster.nodeIds.filter((id) => id !== leader);
  await cluster.settle(cluster.node(one).acquireLock('x', { lockDelay: 30_000 }));
  await cluster.settle(cluster.node(two).acquireLock('y', { lockDelay: 30_000 }));

  await cluster.settle(cluster.node(two).close());
  cluster.kill(one);
  await cluster.settle(cluster.restart(one));
  const [x, y] = await cluster.settle(Promise.all(['x', 'y'].map((name) => cluster.node(leader).inspect(name))));

  expect([x?.lockDelay, y?.lockDelay]).toEqual([30_000, 30_000]);
});
