import { describe, expect, it } from 'vitest';
import type { HoldOptions } from '../../src/commands/index.ts';
import type { Hold } from '../../src/session/hold.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { readyCluster } from './client.ts';
import { ask, holdsOf, plain, poolAt, reentrant, ttlMs } from './pools.ts';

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

  it.each([reentrant, short])('is lost from the start if its grant comes after the deadline (%#)', (further) => {
    const { cluster, leader, follower, pool } = setUp();
    holdsOf(cluster, pool, [short]);
    cluster.cut(leader, follower, 'log');
    const losses: unknown[] = [];
    pool.acquire(acquireParams(further), (outcome) => {
      if (outcome.kind === 'granted') losses.push(outcome.hold.loss?.reason);
    });
    cluster.time.advance(5_000);

    cluster.heal();
    cluster.time.advance(2_000);

    expect(losses).toEqual(['overdue']);
  });

  it('is lost if it enters an overdue hold that waits for the leader, because of its lock delay', () => {
    const { cluster, leader, pool } = setUp();
    const [first] = holdsOf(cluster, pool, [entry({ holdMsMax: 4_000, delayMs: 100 })]);
    cluster.time.until(() => first?.isGone === true, 4_000, 'the deadline');
    holdsOf(cluster, pool, [plain('z')]);

    const entries = holdsOf(cluster, pool, [reentrant]);

    expect(entries[0]?.token).toBe(first?.token);
    expect(lossesAtNextGrant(cluster, leader, entries)).toEqual(['overdue']);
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

  it('is lost if it enters a hold whose take-over was aborted too late', () => {
    const { cluster, leader, pool } = setUp();
    const secret = 'ab'.repeat(16);
    holdsOf(cluster, poolAt(cluster, 'client'), [{ ...entry({ holdMsMax: 4_000, secret }), reenters: false }]);
    const request = { kind: 'take-over', name: 'x', secret, token: undefined } as const;
    pool.acquire({ request, limitMs: undefined }, () => {}).giveUp(aborted);
    cluster.time.advance(500);

    const entries = holdsOf(cluster, pool, [reentrant]);

    expect(lossesAtNextGrant(cluster, leader, entries)).toEqual(['overdue']);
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
