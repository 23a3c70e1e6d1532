import type { HoldfastClient } from 'holdfast';
import { expect, it } from 'vitest';
import { lastRelease } from '../../formats/last-release.ts';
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

it('a standby keeps waiting through an upgrade from the last release, a rollback and another upgrade', async (context) => {
  const released = await builtRelease(commitOf[lastRelease]);
  if ('missing' in released) return context.skip(released.missing);
  await using cluster = await ProcessCluster.start(['a'], { release: released.root });
  const [worker, rival] = [await cluster.connect({ label: 'worker' }), await cluster.connect()];
  const { held, waiting, work, sessions } = await standBy(worker, rival);

  for (const root of [undefined, released.root, undefined]) {
    await cluster.restart('a', { release: root });
    await work();
  }
  await held.release();

  expect([(await waiting).isHeld, (await sessions()).length]).toEqual([true, 1]);
});

it('a standby of the last release works at a node of this version', async (context) => {
  const released = await builtRelease(commitOf[lastRelease]);
  if ('missing' in released) return context.skip(released.missing);
  await using cluster = await ProcessCluster.start(['a']);
  const rival = await cluster.connect();
  const { Holdfast } = await entryOf(released.root);
  await using worker = await Holdfast.connect({ endpoints: cluster.endpoints, sessionTtl: 60_000 });
  const { held, waiting } = await standBy(worker, rival);

  await held.release();

  expect((await waiting).isHeld).toBe(true);
});

it('a standby has one session, and its wait survives a restart of the node', async () => {
  await using cluster = await ProcessCluster.start(['a']);
  const [worker, rival] = [await cluster.connect({ label: 'worker' }), await cluster.connect()];
  const { held, waiting, sessions } = await standBy(worker, rival);

  await cluster.restart('a');
  await held.release();

  expect([(await waiting).isHeld, (await sessions()).length]).toEqual([true, 1]);
});
