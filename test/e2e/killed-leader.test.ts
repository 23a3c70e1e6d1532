import { expect, it } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { until } from '../support/waiting.ts';
import { Load } from './load.ts';

it('three processes whose leader is killed keep a held lock, and go on granting with a linearizable history', async () => {
  await using cluster = await ProcessCluster.start(['a', 'b', 'c']);
  const client = await cluster.connect();
  const held = await client.acquireLock('kept');
  const load = new Load(client, { callers: 4, locks: 2 });
  await until('grants before the kill', () => load.tokens.length > 10);

  await cluster.node(await cluster.leader()).kill();

  const grants = load.tokens.length;
  await until('grants after the kill', () => load.tokens.length > grants + 10);
  expect(await load.end()).toBe('');
  expect([held.isHeld, await client.verify(held)]).toEqual([true, true]);
});
