import type { HoldfastClient } from 'holdfast';
import { expect, it } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

/** Lets `worker` wait for a lock of `rival`, and make several hundred calls meanwhile. */
async function standBy(worker: HoldfastClient, rival: HoldfastClient) {
  const held = await rival.acquireLock('scheduler');
  const waiting = worker.acquireLock('scheduler');
  await until('it waits', async () => (await rival.inspect('scheduler')).waiting === 1);
  const work = async (): Promise<void> => {
    for (let round = 0; round < 10; round += 1) {
      await Promise.all(Array.from({ length: 20 }, (_, at) => worker.createLock(`job/${at}`).use(() => undefined)));
    }
  };
  await work();
  const sessions = async () => (await rival.sessions()).sessions.filter(({ label }) => label === 'worker');
  return { held, waiting, work, sessions };
}

it.for(['0.5.0', '0.7.0'] as const)(
  'a standby works at a node of %s, and keeps waiting through an upgrade, a rollback and the rise to level 7',
  async (release, context) => {
    const released = await builtRelease(commitOf[release]);
    if ('missing' in released) return context.skip(released.missing);
    await using cluster = await ProcessCluster.start(['a'], { release: released.root });
    const [worker, rival] = [await cluster.connect({ label: 'worker' }), await cluster.connect()];
    const { held, waiting, work, sessions } = await standBy(worker, rival);
    expect(await sessions()).toHaveLength(2);

    for (const root of [undefined, released.root, undefined]) {
      await cluster.restart('a', { release: root });
      await work();
      expect((await rival.status()).level).toBe(6);
    }
    await rival.raiseLevel();
    await work();
    await held.release();

    expect([(await rival.status()).level, (await waiting).isHeld]).toEqual([7, true]);
  },
);

it.for(['0.5.0', '0.7.0'] as const)('a standby of %s works at level 7', async (release, context) => {
  const released = await builtRelease(commitOf[release]);
  if ('missing' in released) return context.skip(released.missing);
  await using cluster = await ProcessCluster.start(['a']);
  const rival = await cluster.connect();
  const { Holdfast } = await entryOf(released.root);
  await using worker = await Holdfast.connect({ endpoints: cluster.endpoints, sessionTtl: 60_000 });
  const { held, waiting } = await standBy(worker, rival);

  await held.release();

  expect([(await worker.status()).level, (await waiting).isHeld]).toEqual([7, true]);
});

it('at level 7, a standby has one session, and its wait survives a restart of the node', async () => {
  await using cluster = await ProcessCluster.start(['a']);
  const [worker, rival] = [await cluster.connect({ label: 'worker' }), await cluster.connect()];
  const { held, waiting, sessions } = await standBy(worker, rival);

  await cluster.restart('a');
  await held.release();

  expect([(await waiting).isHeld, (await sessions()).length]).toEqual([true, 1]);
});
