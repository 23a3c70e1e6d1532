import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LockProvider } from '../../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';
import { outcomeOf } from '../pair.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

describe.each<readonly [string, () => LockProvider]>([
  ['node', () => cluster.node('a')],
  ['client', () => cluster.client()],
])('a reader at a %s', (_who, providerOf) => {
  it('whose position is past the end of the log gets EVENTS_LOST, and can start over', async () => {
    const provider = providerOf();
    const { appliedIndex } = await provider.list();

    const error = await cluster.settle(outcomeOf(provider.events({ after: appliedIndex + 1_000 }).next()));

    expect(error).toMatchObject({ code: 'EVENTS_LOST', firstIndex: expect.any(Number) });
    const anew = provider.events({ after: Number(Reflect.get(Object(error), 'firstIndex')) - 1 });
    const handle = await cluster.settle(provider.acquireLock('anew'));
    const seen = [await cluster.settle(anew.next()), await cluster.settle(anew.next())];
    expect(seen.map(({ value }) => value)).toContainEqual(expect.objectContaining({ token: handle.fencingToken }));
    await handle.release();
  });

  it.each(['production', '', '6f1c2b0e-3d4a-4b5c-8d9e-0a1b2c3d4e5f'])(
    "ignores the application's own clusterId %j in a position",
    async (clusterId) => {
      const provider = providerOf();
      const { appliedIndex } = await provider.list();
      const events = provider.events({ prefix: 'own', after: { index: appliedIndex + 1, place: 0, clusterId } });
      await cluster.settle(provider.createLock('filler').use(() => undefined));
      await cluster.settle(provider.createLock('own').use(() => undefined));

      expect((await cluster.settle(events.next())).value).toMatchObject({ kind: 'granted', name: 'own' });
      await events.return();
    },
  );
});

it('a reader at a lagging node continues once that node has caught up', async () => {
  const behind = cluster.nodeIds.find((id) => id !== cluster.leader) ?? '';
  const ahead = cluster.node(cluster.leader ?? '');
  cluster.isolate(behind);
  for (let count = 0; count < 20; count += 1) await (await cluster.settle(ahead.acquireLock('x'))).release();
  const { appliedIndex } = await ahead.list();
  const events = cluster.node(behind).events({ after: appliedIndex, prefix: 'later' });
  const next = outcomeOf(events.next());
  await cluster.advance(20_000);

  cluster.heal();
  const handle = await cluster.settle(ahead.acquireLock('later'));

  expect(await cluster.settle(next)).toMatchObject({ value: { kind: 'granted', token: handle.fencingToken } });
  await handle.release();
});
