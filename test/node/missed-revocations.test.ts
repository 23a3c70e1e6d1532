import { describe, expect, it } from 'vitest';
import { lossesKeptMax } from '../../src/commands/index.ts';
import type { Hold } from '../../src/session/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../acquire-params.ts';
import { openOn, readyCluster, three } from './client.ts';

const ttlMs = 10_000;

/** After this time, a client has closed a silent stream, whose messages are then lost. */
const givesUpMs = 1_500;

/** The sessions of a remote client, or of the process of a node. */
function poolAt(cluster: SimulatedCluster, name: string): SessionPool {
  const isHome = three.includes(name);
  const { gateway, clock } = isHome
    ? { gateway: cluster.runtime(name), clock: cluster.clock(name) }
    : cluster.connect(name);
  return new SessionPool({ gateway, clock, random: cluster.random, ttlMs, label: name, isHome });
}

function holdsOf(cluster: SimulatedCluster, pool: SessionPool, specs: readonly AcquireSpec[]): readonly Hold[] {
  const holds: Hold[] = [];
  for (const spec of specs) {
    pool.acquire(acquireParams(spec), (outcome) => void (outcome.kind === 'granted' && holds.push(outcome.hold)));
  }
  cluster.time.until(() => holds.length === specs.length, 5_000, 'all grants');
  cluster.time.advance(200);
  return holds;
}

function forceRelease(cluster: SimulatedCluster, nodeId: string, holds: readonly Hold[]): void {
  const operator = openOn(cluster, nodeId, 1);
  for (const { name, token } of holds) operator.order({ kind: 'force-release', name, token, actor: 'ops', reason: '' });
  cluster.time.until(() => operator.answers.size === holds.length, 5_000, 'all forced releases');
  cluster.time.advance(200);
}

const plain = (name: string): AcquireSpec => ({ name, waits: true, limitMs: undefined });
const reentrant: AcquireSpec = {
  ...plain('x'),
  ...{ parts: [{ name: 'x', mode: 'X', permits: 1, limit: 0 }], owner: 'o', reenters: true },
};
const tooMany = Array.from({ length: lossesKeptMax + 5 }, (_, n) => plain(`x${n}`));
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
