import { describe, expect, it } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { openOn, readyCluster, three } from '../client.ts';
import { ask, holdsOf, inMode, plain, poolAt, reentrant, ttlMs } from '../pools.ts';

/** After this time, a client has closed a silent stream, whose messages are then lost. */
const givesUpMs = 1_500;

function forceRelease(
  cluster: SimulatedCluster,
  nodeId: string,
  holds: readonly { name: string; token: number | undefined }[],
): void {
  const operator = openOn(cluster, nodeId, 1);
  for (const { name, token } of holds) operator.order({ kind: 'force-release', name, token, actor: 'ops', reason: '' });
  cluster.time.until(() => operator.answers.size === holds.length, 5_000, 'all forced releases');
  cluster.time.advance(200);
}

const forced = (name: string) => ({ kind: 'force-release', name, token: undefined, actor: 'ops', reason: '' }) as const;
const tooMany = Array.from({ length: defaultTableLimits.lossesPerSessionMax + 5 }, (_, n) => plain(`x${n}`));
const heldOf = (holds: readonly Hold[]): number => holds.filter((hold) => hold.isHeld).length;

describe('a holder that releases one entry of a reentrant lock before it knows of the revocation', () => {
  it('loses the others at its deadline, at a follower that gets no entries', () => {
    const { cluster, leader, followers } = readyCluster();
    const holds = holdsOf(cluster, poolAt(cluster, followers[0]), [reentrant, reentrant]);
    cluster.cut(leader, followers[0], 'log');
    forceRelease(cluster, leader, holds.slice(0, 1));

    holds[1]?.release(() => {});
    expect(heldOf(holds)).toBe(1);
    cluster.time.advance(ttlMs);

    expect(heldOf(holds)).toBe(0);
  });

  it('loses the others with the answer, as a remote client, and keeps its other locks', () => {
    const { cluster, leader } = readyCluster();
    const holds = holdsOf(cluster, poolAt(cluster, 'client'), [reentrant, reentrant, plain('y')]);
    for (const id of three) cluster.cutOneWay(id, 'client');
    forceRelease(cluster, leader, holds.slice(0, 1));

    holds[1]?.release(() => {});
    cluster.time.advance(givesUpMs);
    cluster.heal();
    cluster.time.advance(2 * ttlMs);

    expect(holds.map((hold) => hold.isHeld)).toEqual([false, false, true]);
  });
});

describe('a further entry of a reentrant lock, whose grant arrives after the revocation', () => {
  function enteredAgain() {
    const { cluster, leader } = readyCluster();
    const pool = poolAt(cluster, 'client');
    const holds = holdsOf(cluster, pool, [reentrant]);
    const heldAtGrant: boolean[] = [];
    for (const id of three) cluster.cutOneWay(id, 'client');
    pool.acquire(acquireParams(reentrant), (outcome) => {
      if (outcome.kind === 'granted') heldAtGrant.push(outcome.hold.isHeld);
    });
    cluster.time.advance(100);
    forceRelease(cluster, leader, holds);
    return { cluster, holds, heldAtGrant };
  }

  it('is lost from the start', () => {
    const { cluster, heldAtGrant } = enteredAgain();

    cluster.time.advance(givesUpMs);
    cluster.heal();
    cluster.time.advance(ttlMs);

    expect(heldAtGrant).toEqual([false]);
  });

  it('is lost from the start if only a refused release has shown the revocation', () => {
    const { cluster, holds, heldAtGrant } = enteredAgain();
    holds[0]?.release(() => {});
    cluster.time.advance(200);

    // The grant then waits for an acknowledged heartbeat, which comes after the answer to the release.
    for (const id of three) cluster.kill(id);
    cluster.time.advance(ttlMs);
    cluster.heal();
    cluster.startAll();
    cluster.time.advance(ttlMs);

    expect(heldAtGrant).toEqual([false]);
  });
});

describe('a holder that misses more revocations than the table keeps', () => {
  it('loses all its locks when it connects again', () => {
    const { cluster, leader } = readyCluster();
    const holds = holdsOf(cluster, poolAt(cluster, 'client'), tooMany);
    for (const id of three) cluster.cut(id, 'client');
    forceRelease(cluster, leader, holds);

    cluster.time.advance(givesUpMs);
    cluster.heal();
    cluster.time.advance(ttlMs / 2);

    expect(heldOf(holds)).toBe(0);
  });

  it.each(['client', 'follower'])('loses all its locks at a %s although its own releases lower the count', (place) => {
    const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1, keptEntries: 0 } });
    const at = place === 'client' ? place : followers[0];
    const holds = holdsOf(cluster, poolAt(cluster, at), tooMany);
    if (place === 'client') for (const id of three) cluster.cutOneWay(id, at);
    else cluster.cut(leader, at, 'log');
    forceRelease(cluster, leader, holds);

    holds.at(-1)?.release(() => {});
    cluster.time.advance(givesUpMs);
    cluster.heal();
    cluster.time.advance(ttlMs / 2);

    expect(heldOf(holds)).toBe(0);
  });

  it('loses all its locks when its node catches up by a snapshot', () => {
    const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1, keptEntries: 0 } });
    const holds = holdsOf(cluster, poolAt(cluster, followers[0]), tooMany);
    cluster.isolate(followers[0]);
    forceRelease(cluster, leader, holds);

    cluster.heal();
    cluster.time.advance(ttlMs / 2);

    expect(heldOf(holds)).toBe(0);
  });
});

it('keeps a session that has confirmed more revocations than the table keeps, when it connects again', () => {
  const { cluster, leader } = readyCluster();
  const pool = poolAt(cluster, 'client');
  forceRelease(cluster, leader, holdsOf(cluster, pool, tooMany));
  const kept = holdsOf(cluster, pool, [plain('y')]);

  cluster.kill(leader);
  cluster.time.advance(2 * ttlMs);

  expect(heldOf(kept)).toBe(1);
});

describe('a restarted leader, and a holder at a follower that gets no entries', () => {
  it.each([
    { revokes: 'x', releasesEntry: false, held: 0 },
    { revokes: 'x', releasesEntry: true, held: 0 },
    { revokes: 'another lock', releasesEntry: false, held: 2 },
  ])('leave $held entries held after a revocation of $revokes; one is released: $releasesEntry', (given) => {
    const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1 } });
    const holds = holdsOf(cluster, poolAt(cluster, followers[0]), [reentrant, reentrant]);
    const another = holdsOf(cluster, poolAt(cluster, 'client'), [plain('y')]);
    const others = [leader, followers[1]];
    for (const id of others) cluster.cut(id, followers[0], 'log');
    forceRelease(cluster, leader, given.revokes === 'x' ? holds.slice(0, 1) : another);
    if (given.releasesEntry) holds[1]?.release(() => {});
    cluster.time.advance(1_000);

    for (const id of others) cluster.kill(id);
    for (const id of others) cluster.start(id);
    cluster.time.advance(2 * ttlMs);

    expect(heldOf(holds)).toBe(given.held);
  });
});

describe('a restarted leader, and a client that moves to a follower that lacks the revocation of its hold', () => {
  it.each([
    { hears: 'the revocation', held: [false, false, true] },
    { hears: 'only that its release was refused', held: [false, false, true] },
    { hears: 'nothing', held: [false, false, false] },
  ])(
    'leave the revoked hold lost, and another one held only if the client knows: it hears $hears',
    ({ hears, held }) => {
      const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1 } });
      const [lagging, others] = [followers[0], [leader, followers[1]]];
      cluster.cut(lagging, 'client');
      const pool = poolAt(cluster, 'client');
      const holds = holdsOf(cluster, pool, [reentrant, reentrant, plain('y')]);
      for (const id of others) cluster.cut(id, lagging, 'log');
      if (hears !== 'the revocation') for (const id of others) cluster.cutOneWay(id, 'client');
      forceRelease(cluster, leader, holds.slice(0, 1));
      holds[1]?.release(() => {});
      cluster.time.advance(givesUpMs);
      if (hears !== 'nothing') {
        for (const id of others) cluster.mend(id, 'client');
        cluster.time.until(() => holds[0]?.isHeld === false, ttlMs / 2, 'the loss');
        // This request confirms the answers before it.
        holdsOf(cluster, pool, [plain('z')]);
      }

      for (const id of others) cluster.cut(id, 'client');
      cluster.mend(lagging, 'client');
      cluster.mend('client', lagging);
      for (const id of others) cluster.kill(id);
      for (const id of others) cluster.start(id);
      cluster.time.advance(2 * ttlMs);

      expect(holds.map((hold) => hold.isHeld)).toEqual(held);
    },
  );
});

describe('a remote client that missed answers, and moves to a follower that gets no more entries', () => {
  const anyHold = [{ name: 'x', token: undefined }];

  function moveTo(cluster: SimulatedCluster, leader: string, follower: string): void {
    cluster.time.advance(givesUpMs);
    cluster.cut(leader, follower, 'log');
    cluster.mend(follower, 'client');
    cluster.time.advance(ttlMs);
  }

  it('loses the other entry of a revoked lock after it has released one', () => {
    const { cluster, leader, followers } = readyCluster();
    const holds = holdsOf(cluster, poolAt(cluster, 'client'), [reentrant, reentrant, plain('y')]);
    for (const id of three) cluster.cutOneWay(id, 'client');
    forceRelease(cluster, leader, anyHold);
    holds[1]?.release(() => {});

    moveTo(cluster, leader, followers[0]);

    expect(holds.map((hold) => hold.isHeld)).toEqual([false, false, true]);
  });

  it('loses a hold that was revoked after its upgrade', () => {
    const { cluster, leader, followers } = readyCluster();
    const holds = holdsOf(cluster, poolAt(cluster, 'client'), [inMode('U'), plain('y')]);
    for (const id of three) cluster.cutOneWay(id, 'client');
    holds[0]?.convert({ to: 'W', waits: true, limitMs: undefined }, () => {});
    cluster.time.advance(100);
    forceRelease(cluster, leader, anyHold);

    moveTo(cluster, leader, followers[0]);

    expect(holds.map((hold) => hold.loss?.reason)).toEqual(['forced', undefined]);
  });
});

it('reports one loss for a hold that is revoked while a downgrade waits behind an upgrade', () => {
  const { cluster, leader } = readyCluster();
  const [hold] = holdsOf(cluster, poolAt(cluster, leader), [inMode('U')]);
  holdsOf(cluster, poolAt(cluster, 'client'), [inMode('R')]);
  const losses: string[] = [];
  hold?.listen({ jeopardy() {}, recovered() {}, lost: ({ reason }) => void losses.push(reason) });
  hold?.convert({ to: 'W', waits: true, limitMs: undefined }, () => {});
  const operator = openOn(cluster, leader, 1);
  cluster.time.advance(200);

  operator.order(forced('x'));
  hold?.convert({ to: 'R', limitMs: ttlMs }, () => {});
  cluster.time.advance(1_000);

  expect(losses).toEqual(['forced']);
});

it('tells who has ended a hold with a waiting upgrade, when its node catches up by a snapshot', () => {
  const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1, keptEntries: 0 } });
  const [hold] = holdsOf(cluster, poolAt(cluster, followers[0]), [inMode('U')]);
  holdsOf(cluster, poolAt(cluster, leader), [inMode('R')]);
  hold?.convert({ to: 'W', waits: true, limitMs: undefined }, () => {});
  cluster.time.advance(200);
  cluster.isolate(followers[0]);
  forceRelease(cluster, leader, [{ name: 'x', token: undefined }]);
  holdsOf(cluster, poolAt(cluster, leader), [plain('y')]);
  cluster.time.advance(1_000);

  cluster.heal();
  cluster.time.advance(ttlMs / 2);

  expect(hold?.loss).toMatchObject({ reason: 'forced', by: { actor: 'ops' } });
});

it('does not take a refused forced release for a revocation, when the leader restarts', () => {
  const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1 } });
  const pool = poolAt(cluster, followers[0]);
  const holds = holdsOf(cluster, pool, [plain('y')]);
  pool.run({ body: forced('free'), undone: 'not confirmed' }, () => {});
  cluster.time.advance(200);
  const others = [leader, followers[1]];
  for (const id of others) cluster.cut(id, followers[0], 'log');
  holdsOf(cluster, poolAt(cluster, leader), [plain('z')]);
  cluster.time.advance(1_000);

  for (const id of others) cluster.kill(id);
  for (const id of others) cluster.start(id);
  cluster.time.advance(2 * ttlMs);

  expect(heldOf(holds)).toBe(1);
});

it('does not hand out a grant that was revoked before the client reconnected', () => {
  const { cluster, leader, followers } = readyCluster();
  const pool = poolAt(cluster, 'client');
  holdsOf(cluster, pool, [plain('y')]);
  for (const id of three) cluster.cutOneWay(id, 'client');
  const mine = ask(pool, [plain('x')]);
  cluster.time.advance(1_500);
  cluster.cut(leader, followers[0], 'log');
  openOn(cluster, leader, 1).order(forced('x'));
  const [rival] = holdsOf(cluster, poolAt(cluster, leader), [plain('x')]);
  expect(mine).toEqual([]);

  cluster.mend(followers[0], 'client');
  let bothMs = 0;
  for (let ms = 0; ms < ttlMs; ms += 100) {
    cluster.time.advance(100);
    if (mine[0]?.isHeld === true && rival?.isHeld === true) bothMs += 100;
  }
  expect(bothMs).toBe(0);
});

it('keeps a session whose follower catches up between two outages of its log', () => {
  const { cluster, leader, followers } = readyCluster();
  const names = ['kept', 'r0', 'r1', 'r2', 'r3', 'r4', 'r5'];
  const [kept] = holdsOf(cluster, poolAt(cluster, followers[0]), names.map(plain));
  const operator = openOn(cluster, leader, 1, { ttlMs: 60_000 });
  for (const round of [0, 1, 2]) {
    cluster.cut(leader, followers[0], 'log');
    operator.order(forced(`r${2 * round}`));
    cluster.time.advance(2_100);
    operator.order(forced(`r${2 * round + 1}`));
    cluster.time.advance(3_400);
    cluster.heal();
    const goal = `r${2 * round + 1}`;
    let isCaughtUp = false;
    const probe = () =>
      cluster.runtime(followers[0]).query({ kind: 'inspect', name: goal, consistency: 'linearizable' }, () => {
        isCaughtUp = true;
      });
    probe();
    cluster.time.until(() => isCaughtUp, 3_000, 'the follower has caught up');
  }
  expect([kept?.isHeld, kept?.loss?.message]).toEqual([true, undefined]);
});

it('a holder at a follower that gets no entries loses a lock that was taken over, at its deadline', () => {
  const { cluster, leader, followers } = readyCluster();
  const secret = 'a'.repeat(32);
  const holds = holdsOf(cluster, poolAt(cluster, followers[0]), [{ ...inMode('X'), options: { secret } }]);
  cluster.cut(leader, followers[0], 'log');
  const request = { kind: 'take-over', name: 'x', secret, token: undefined } as const;
  const outcomes: string[] = [];

  poolAt(cluster, leader).acquire({ request, limitMs: undefined }, ({ kind }) => outcomes.push(kind));
  cluster.time.advance(ttlMs);

  expect([outcomes, heldOf(holds)]).toEqual([['granted'], 0]);
});
