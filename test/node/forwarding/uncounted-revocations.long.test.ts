import { expect, it } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { openOn, readyCluster, three } from '../client.ts';
import { ask, holdsOf, plain, poolAt, ttlMs } from '../pools.ts';

const tooMany = Array.from({ length: defaultTableLimits.lossesPerSessionMax + 5 }, (_, n) => plain(`x${n}`));
const namesHeld = (holds: readonly Hold[]): string[] => holds.filter((hold) => hold.isHeld).map(({ name }) => name);

/** A client that hears nothing loses more locks than the table keeps revocations. The first follower may get no entries. */
function deafClient({ isFollowerBehind }: { readonly isFollowerBehind: boolean }) {
  const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1, keptEntries: 0 } });
  const holds = holdsOf(cluster, poolAt(cluster, 'client'), tooMany);
  if (isFollowerBehind) cluster.cut(leader, followers[0], 'log');
  for (const id of three) cluster.cutOneWay(id, 'client');
  const operator = openOn(cluster, leader, 1);
  for (const { name, token } of holds) operator.order({ kind: 'force-release', name, token, actor: 'ops', reason: '' });
  cluster.time.until(() => operator.answers.size === holds.length, 5_000, 'all forced releases');
  cluster.time.advance(200);
  return { cluster, leader, follower: followers[0], holds };
}

it('loses all locks if its node installs a snapshot between the attach and the repeated release', () => {
  const { cluster, leader, follower, holds } = deafClient({ isFollowerBehind: true });
  holds.at(-1)?.release(() => {});
  cluster.time.advance(1_500);
  const runtime = cluster.runtime(follower);
  const attach = runtime.attach.bind(runtime);
  let attaches = 0;
  runtime.attach = (...given) => {
    attaches += 1;
    return attach(...given);
  };
  let isInstalled = false;
  cluster.logged = (id, text) => {
    isInstalled ||= id === follower && text === 'a snapshot was installed';
  };
  cluster.mend(follower, 'client');
  cluster.time.until(() => attaches > 0, 5_000, 'the client attaches');

  cluster.heal();
  cluster.cutOneWay('client', follower);
  cluster.time.until(() => isInstalled, 5_000, 'the snapshot');
  cluster.heal();
  holdsOf(cluster, poolAt(cluster, leader), [plain('x0')]);
  cluster.time.advance(3 * ttlMs);

  expect(namesHeld(holds)).toEqual([]);
});

it('loses all locks if its stream breaks while the repeated releases are answered', () => {
  const { cluster, leader, holds } = deafClient({ isFollowerBehind: false });
  let isBroken = false;
  for (const hold of holds.slice(-300)) {
    hold.release(() => {
      if (isBroken) return;
      isBroken = true;
      for (const id of three) cluster.cutOneWay(id, 'client');
    });
  }
  cluster.time.advance(1_500);
  cluster.heal();
  cluster.time.until(() => isBroken, 5_000, 'the first answer');

  cluster.time.advance(1_500);
  cluster.heal();
  holdsOf(cluster, poolAt(cluster, leader), [plain('x0')]);
  cluster.time.advance(3 * ttlMs);

  expect(namesHeld(holds)).toEqual([]);
});

it('keeps the locks of a process that has heard of all its transfers, although it has a long wait', () => {
  const { cluster, leader, followers } = readyCluster();
  const [producer, worker] = [poolAt(cluster, 'client'), poolAt(cluster, followers[0])];
  holdsOf(cluster, worker, [plain('election')]);
  ask(producer, [plain('election')]);
  const secret = 'f'.repeat(32);
  for (let round = 0; round < 10; round += 1) {
    const names = Array.from({ length: defaultTableLimits.lossesPerSessionMax / 10 }, (_, at) => `job/${round}/${at}`);
    const parts = (name: string) => [{ name, mode: 'X', permits: 1, limit: 0 }] as const;
    const jobs = names.map((name) => ({ ...plain(name), parts: parts(name), options: { secret } }));
    const given = holdsOf(cluster, producer, jobs);
    const takeOvers = names.map((name) => ({ ...plain(name), takesOver: { secret, token: undefined } }));
    holdsOf(cluster, worker, takeOvers);
    expect(given.every((hold) => hold.loss?.reason === 'handed-over')).toBe(true);
  }
  const [kept] = holdsOf(cluster, producer, [plain('y')]);

  cluster.kill(leader);
  cluster.time.advance(2 * ttlMs);

  expect(kept?.loss?.message).toBeUndefined();
});

it('keeps the locks of a process that has heard of 1,005 revocations at once, and sends nothing after them', () => {
  const { cluster, leader } = readyCluster();
  const [kept, ...holds] = holdsOf(cluster, poolAt(cluster, 'client'), [plain('y'), ...tooMany]);
  const operator = openOn(cluster, leader, 1);
  for (const { name, token } of holds) operator.order({ kind: 'force-release', name, token, actor: 'ops', reason: '' });
  cluster.time.advance(1_000);

  cluster.kill(leader);
  cluster.time.advance(2 * ttlMs);

  expect([namesHeld(holds), kept?.isHeld]).toEqual([[], true]);
});
