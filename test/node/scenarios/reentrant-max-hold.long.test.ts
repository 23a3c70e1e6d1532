import { describe, expect, it } from 'vitest';
import type { HoldOptions } from '../../../src/commands/index.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../../acquire-params.ts';
import { readyCluster } from '../client.ts';
import { ask, holdsOf, plain, poolAt, reentrant, ttlMs } from '../pools.ts';

const entry = (options: HoldOptions): AcquireSpec => ({ ...reentrant, options });
const short = entry({ holdMsMax: 4_000 });
const long = entry({ holdMsMax: 60_000 });
const aborted = { kind: 'abort', reason: 'not needed' } as const;

function setUp() {
  const { cluster, leader, followers } = readyCluster();
  const pool = poolAt(cluster, followers[0]);
  // Opens the session.
  holdsOf(cluster, pool, [plain('y')]);
  return { cluster, leader, follower: followers[0], pool };
}

/** Why the entries were lost, at the moment when another process gets the lock. */
function lossesAtNextGrant(cluster: SimulatedCluster, nodeId: string, entries: readonly Hold[]) {
  const rival = ask(poolAt(cluster, nodeId), [plain('x')]);
  cluster.time.until(() => rival.length === 1, 2 * ttlMs, 'the next grant');
  return entries.map((hold) => (hold.isHeld ? 'held' : hold.loss?.reason));
}

describe('a further entry of a reentrant lock with a maximum hold time', () => {
  it.each([reentrant, long])('has the deadline of a first one that is released meanwhile (%#)', (further) => {
    const { cluster, leader, pool } = setUp();
    const [first] = holdsOf(cluster, pool, [short]);

    const entries = ask(pool, [further]);
    first?.release(() => {});
    cluster.time.advance(1_000);

    expect(entries.map(({ token, isHeld }) => [token, isHeld])).toEqual([[first?.token, true]]);
    expect(lossesAtNextGrant(cluster, leader, entries)).toEqual(['overdue']);
  });

  it.each([reentrant, long])(
    'fails if its grant comes after the deadline, and leaves the lock to a new hold (%#)',
    (further) => {
      const { cluster, leader, follower, pool } = setUp();
      const [first] = holdsOf(cluster, pool, [short]);
      cluster.cut(leader, follower, 'log');
      const outcomes: unknown[] = [];
      pool.acquire(acquireParams(further), (outcome) => outcomes.push(outcome));
      cluster.time.advance(5_000);
      expect(outcomes).toMatchObject([{ error: { code: 'LOCK_LOST', reason: 'overdue' } }]);

      const entries = ask(pool, [further]);
      cluster.heal();
      cluster.time.until(() => entries.length === 1, ttlMs, 'the grant');

      expect(entries.map(({ token, isHeld }) => [token === first?.token, isHeld])).toEqual([[false, true]]);
    },
  );

  it('does not keep an overdue hold alive together with other callers', () => {
    const { cluster, follower, pool } = setUp();
    const clock = cluster.clock(follower);
    holdsOf(cluster, pool, [short]);
    const grants: string[] = [];
    const work = (): void =>
      void pool.acquire(acquireParams(short), (outcome) => {
        if (outcome.kind !== 'granted') return void clock.after(1, work);
        grants.push(outcome.hold.isHeld ? `token ${outcome.hold.token}` : 'lost');
        clock.after(3, () => outcome.hold.release(work));
      });
    for (const delayMs of [0, 1, 2, 3]) clock.after(delayMs, work);

    cluster.time.advance(7_000);

    expect(grants.includes('lost')).toBe(false);
    expect(grants.at(-1)).not.toBe(grants[0]);
  });

  it.each([
    { releasesAfterMs: 0, reason: undefined },
    { releasesAfterMs: 1_000, reason: undefined },
    { releasesAfterMs: 4_000, reason: 'overdue' },
  ])('limits a first one without a limit only while it is held: $releasesAfterMs ms', ({ releasesAfterMs, reason }) => {
    const { cluster, pool } = setUp();
    const [first] = holdsOf(cluster, pool, [reentrant]);
    const [further] = holdsOf(cluster, pool, [short]);

    cluster.time.advance(releasesAfterMs);
    further?.release(() => {});
    cluster.time.advance(ttlMs);

    expect(first?.loss?.reason).toBe(reason);
  });

  it('has the limit of a first one that was aborted too late', () => {
    const { cluster, leader, pool } = setUp();
    const first = pool.acquire(acquireParams(short), () => {});
    const second = ask(pool, [reentrant]);
    first.giveUp(aborted);
    cluster.time.advance(1_000);

    const third = holdsOf(cluster, pool, [long]);

    expect(lossesAtNextGrant(cluster, leader, [...second, ...third])).toEqual(['overdue', 'overdue']);
  });

  it('has the limit of an open request, which the cluster may have executed first', () => {
    const { cluster, leader, pool } = setUp();

    const entries = holdsOf(cluster, pool, [long, short]);

    expect(lossesAtNextGrant(cluster, leader, entries)).toEqual(['overdue', 'overdue']);
  });
});

it('gives the next hold of the same owner its own limit', () => {
  const { cluster, pool } = setUp();
  const [first] = holdsOf(cluster, pool, [short]);

  first?.release(() => {});
  const [next] = holdsOf(cluster, pool, [long]);
  cluster.time.advance(2 * ttlMs);

  expect(next?.isHeld).toBe(true);
});

it.each([true, false])('keeps the limit of a hold that came from the queue (other reenters: %s)', (reenters) => {
  const { cluster, leader, followers } = readyCluster();
  const [rival] = holdsOf(cluster, poolAt(cluster, leader), [plain('x')]);
  const pool = poolAt(cluster, followers[0]);
  const mine = ask(pool, [long]);
  cluster.time.advance(500);
  rival?.release(() => {});
  ask(pool, [{ ...short, reenters }]);
  cluster.time.advance(500);
  expect(mine[0]?.isHeld).toBe(true);

  cluster.time.advance(5_000);
  expect(mine[0]?.loss?.reason).toBeUndefined();
});

describe('a reentrant acquire after an overdue hold with a lock delay', () => {
  function overdue() {
    const { cluster, pool } = setUp();
    const [first] = holdsOf(cluster, pool, [entry({ holdMsMax: 60_000, delayMs: 3_000 })]);
    cluster.time.until(() => first?.isGone === true, 60_000, 'the deadline');
    return { cluster, pool, token: first?.token ?? 0 };
  }

  it('waits until that delay is over', () => {
    const { cluster, pool, token } = overdue();

    const next = ask(pool, [reentrant]);
    cluster.time.until(() => next.length === 1, 2 * ttlMs, 'the next grant');

    expect(next[0]?.isHeld).toBe(true);
    expect(next[0]?.token).toBeGreaterThan(token);
  });

  it('is refused if it does not wait, and withdrawn when its process closes', () => {
    const { cluster, pool } = overdue();
    const outcomes: string[] = [];
    for (const waits of [false, true]) {
      pool.acquire(acquireParams({ ...reentrant, waits }), ({ kind }) => void outcomes.push(kind));
    }
    cluster.time.advance(200);

    pool.retire(() => {});
    cluster.time.advance(200);

    expect(outcomes).toEqual(['busy', 'given-up']);
  });

  it('has not been applied if it times out', () => {
    const { cluster, pool } = overdue();
    const outcomes: unknown[] = [];

    pool.acquire(acquireParams({ ...reentrant, limitMs: 1_000 }), (outcome) => void outcomes.push(outcome));
    cluster.time.advance(2_000);

    expect(outcomes).toMatchObject([{ kind: 'given-up', outcome: 'not-applied' }]);
  });

  it('leaves the delay to others too, if only a further entry had a limit', () => {
    const { cluster, leader, pool } = setUp();
    const [first] = holdsOf(cluster, pool, [entry({ delayMs: 5_000 })]);
    holdsOf(cluster, pool, [short]);
    const rival = ask(poolAt(cluster, leader), [plain('x')]);
    cluster.time.until(() => first?.isGone === true, 4_000, 'the deadline');

    cluster.time.advance(4_900);
    const early = rival.length;
    cluster.time.advance(500);

    expect([early, rival.length]).toEqual([0, 1]);
  });

  it.each([false, true])(
    'gets a new hold if only a further entry had a limit; the cluster says so late: %s',
    (isLate) => {
      const { cluster, leader, follower, pool } = setUp();
      const [first] = holdsOf(cluster, pool, [entry({ delayMs: 100 })]);
      pool.acquire(acquireParams(short), () => void (isLate && cluster.cut(leader, follower, 'log')));
      cluster.time.advance(4_000);
      cluster.heal();
      cluster.time.advance(3_000);

      const [next] = holdsOf(cluster, pool, [reentrant]);

      expect([first?.loss?.reason, next?.isHeld, next?.token === first?.token]).toEqual(['overdue', true, false]);
    },
  );
});

describe('a reentrant acquire beside a take-over of the same owner', () => {
  const secret = 'ab'.repeat(16);
  const takeOver = { request: { kind: 'take-over', name: 'x', secret, token: undefined }, limitMs: undefined } as const;
  const transferable = (options: HoldOptions): AcquireSpec => ({ ...entry({ ...options, secret }), reenters: false });

  it('is granted as soon as the take-over has failed', () => {
    const { cluster, pool } = setUp();
    holdsOf(cluster, pool, [reentrant]);

    const entries = ask(pool, [reentrant]);
    pool.acquire(takeOver, () => {});
    cluster.time.advance(100);

    expect(entries.length).toBe(1);
  });

  it.each([4_000, undefined])('enters a hold whose take-over was aborted only if it has no limit: %s', (holdMsMax) => {
    const { cluster, leader, pool } = setUp();
    holdsOf(cluster, poolAt(cluster, 'client'), [transferable({ holdMsMax })]);
    pool.acquire(takeOver, () => {}).giveUp(aborted);
    cluster.time.advance(500);

    const entries = ask(pool, [reentrant]);
    cluster.time.advance(3_000);
    const early = entries.length;
    cluster.time.advance(ttlMs);
    const rival = ask(poolAt(cluster, leader), [plain('x')]);
    cluster.time.advance(ttlMs);

    expect([early, entries[0]?.isHeld, rival]).toEqual([holdMsMax === undefined ? 1 : 0, true, []]);
  });

  it.each([
    { further: long, isAborted: false },
    { further: reentrant, isAborted: true },
  ])('is never held beside another if its grant arrives first; aborted: $isAborted', ({ further, isAborted }) => {
    const { cluster, leader, followers } = readyCluster();
    for (const id of [leader, followers[1]]) cluster.cut(id, 'client');
    const pool = poolAt(cluster, 'client');
    cluster.time.advance(5_000);
    holdsOf(cluster, pool, [plain('y')]);
    holdsOf(cluster, poolAt(cluster, leader), [transferable({ holdMsMax: 4_000 })]);
    // The follower's first attempt to forward the entry is lost, so the take-over is executed before it.
    cluster.cutOneWay(followers[0], leader);
    const entries = ask(pool, [further]);
    cluster.time.advance(20);
    cluster.mend(followers[0], leader);
    // The client misses the answers, and gets them in the order of its requests after it has reconnected.
    cluster.cutOneWay(followers[0], 'client');
    const acquisition = pool.acquire(takeOver, () => {});
    if (isAborted) acquisition.giveUp(aborted);
    cluster.time.advance(1_500);
    cluster.heal();

    expect(lossesAtNextGrant(cluster, followers[1], entries)).toEqual(isAborted ? [] : ['overdue']);
  });
});
