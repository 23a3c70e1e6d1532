import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { LockProvider } from '../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';
import { runs } from '../linearizability/runs.ts';
import { changeSession } from './further-session.ts';
import { codeOf } from './start.ts';

/** Takes the lock `mine`, begins a long wait, and lets new calls use a second session. */
async function holdInEarlierSession(cluster: TestCluster, provider: LockProvider) {
  await cluster.settle(cluster.client('holder').acquireLock('long'));
  const guard = await cluster.settle(provider.acquireLock('mine'));
  void codeOf(provider.acquireLock('long'));
  await cluster.settle(changeSession(provider));
  expect((await cluster.settle(provider.sessions())).sessions).toHaveLength(3);
  return guard;
}

it('a write, the release of its guard and the next acquire keep their order in two sessions when the leader is killed', async () => {
  const situations = fc.record({
    seed: fc.nat(),
    isEmbedded: fc.boolean(),
    afterMs: fc.nat(6),
  });
  let repeated = 0;

  await fc.assert(
    fc.property(situations, async ({ seed, isEmbedded, afterMs }) => {
      await using cluster = await createTestCluster({ seed, networkDelay: 5 });
      const victim = cluster.leader ?? 'a';
      const provider = isEmbedded ? cluster.node(victim === 'a' ? 'b' : 'a') : cluster.client('busy');
      const guard = await holdInEarlierSession(cluster, provider);
      const calledAt = cluster.now;

      const calls = Promise.all([
        codeOf(provider.createRegister('state').set('last', { guard })),
        codeOf(guard.release()),
        provider.tryAcquireLock('mine').then((handle) => handle !== null),
      ]);
      await cluster.advance(afterMs);
      await cluster.kill(victim);

      expect(await cluster.settle(calls)).toEqual(['none', 'none', true]);
      if (cluster.now - calledAt > 50) repeated += 1;
    }),
    { numRuns: runs(30) },
  );

  expect(repeated).toBeGreaterThan(2);
});

it('writes that wait at their node stay ahead of the close of the session that has their guard', async () => {
  await using cluster = await createTestCluster({ networkDelay: 5 });
  const client = cluster.client('busy');
  const guard = await holdInEarlierSession(cluster, client);

  for (let at = 1; at <= 600; at += 1) void codeOf(client.createRegister('state').set(`${at}`, { guard }));
  await cluster.settle(client.close());

  expect(await cluster.settle(cluster.node('a').createRegister('state').get())).toMatchObject({ value: '600' });
});

it('a close does not pass a lock from one session of a process to a sticky request in another', async () => {
  await using cluster = await createTestCluster();
  const client = cluster.client('busy');
  await holdInEarlierSession(cluster, client);
  const sticky = codeOf(client.acquireLock('mine', { sticky: true }));
  await cluster.advance(1_000);

  await cluster.settle(client.close());

  expect(await sticky).toBe('SHUTTING_DOWN');
  expect(await cluster.node('a').tryAcquireLock('mine')).not.toBeNull();
});

it('a close does not let in a sticky reader by withdrawing the writer ahead of it', async () => {
  await using cluster = await createTestCluster();
  const client = cluster.client('busy');
  await holdInEarlierSession(cluster, client);
  const reader = await cluster.settle(cluster.node('a').acquireReadLock('x'));
  void codeOf(client.acquireWriteLock('x', { sticky: true }));
  void codeOf(client.acquireReadLock('x', { sticky: true }));
  await cluster.advance(1_000);

  await cluster.settle(client.close());
  await reader.release();

  expect(await cluster.node('a').tryAcquireWriteLock('x')).not.toBeNull();
});

it('a process cannot close any of its own sessions', async () => {
  await using cluster = await createTestCluster();
  const client = cluster.client('busy');
  const guard = await holdInEarlierSession(cluster, client);

  for (const id of [2, 3]) {
    await expect(cluster.settle(client.closeSession(id, { actor: 'test', reason: '' }))).rejects.toThrow(RangeError);
  }

  expect(guard.isHeld).toBe(true);
});
