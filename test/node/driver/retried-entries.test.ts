import { describe, expect, it } from 'vitest';
import type { HoldOptions } from '../../../src/commands/index.ts';
import type { AcquireOutcome } from '../../../src/session/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../../acquire-params.ts';
import { readyCluster } from '../client.ts';
import { ask, holdsOf, plain, poolAt, reentrant, ttlMs } from '../pools.ts';

const entry = (options: HoldOptions): AcquireSpec => ({ ...reentrant, options });
const aborted = { kind: 'abort', reason: 'not needed' } as const;

function setUp() {
  const { cluster, leader, followers } = readyCluster();
  const pool = poolAt(cluster, followers[0]);
  holdsOf(cluster, pool, [plain('y')])[0]?.release(() => {});
  const outcomes: AcquireOutcome[] = [];
  const enter = () => pool.acquire(acquireParams(reentrant), (outcome) => void outcomes.push(outcome));
  return { cluster, leader, follower: followers[0], pool, outcomes, enter };
}

/** The report of a lost hold takes half a second, so a later acquire can still enter that hold. */
function delayAbandons(cluster: SimulatedCluster, nodeId: string): void {
  const runtime = cluster.runtime(nodeId);
  const submit = runtime.submit.bind(runtime);
  runtime.submit = (request) => {
    if (request.kind === 'abandon') cluster.time.at(500, () => submit(request));
    else submit(request);
  };
}

describe('a reentrant acquire whose grant enters an overdue hold', () => {
  it('ends if the loss of that hold aborts it', () => {
    const { cluster, leader, follower, pool, outcomes, enter } = setUp();
    const [first] = holdsOf(cluster, pool, [entry({ holdMsMax: 60_000 })]);
    const entering = enter();
    first?.listen({ jeopardy() {}, recovered() {}, lost: () => entering.giveUp(aborted) });

    cluster.clock(follower).stepWall(5_000);
    cluster.time.advance(ttlMs);

    expect(outcomes).toMatchObject([{ kind: 'given-up', why: aborted }]);
    expect(holdsOf(cluster, poolAt(cluster, leader), [plain('x')])[0]?.isHeld).toBe(true);
  });

  it('does not ask again while its process closes', () => {
    const { cluster, follower, pool, outcomes, enter } = setUp();
    delayAbandons(cluster, follower);
    const [first] = holdsOf(cluster, pool, [entry({ holdMsMax: 4_000, delayMs: 100 })]);
    const parts = [{ name: 'z', mode: 'X', permits: 1, limit: 0 }] as const;
    const [other] = holdsOf(cluster, pool, [{ ...reentrant, name: 'z', parts }]);
    let isIdle = false;
    pool.retire(() => {
      isIdle = true;
    });
    cluster.time.until(() => first?.isGone === true, 4_000, 'the deadline');

    enter();
    other?.release(() => {});
    cluster.time.advance(ttlMs);

    expect(outcomes).toMatchObject([{ kind: 'given-up', why: { kind: 'closing' } }]);
    expect(isIdle).toBe(true);
  });

  it('is not applied if its session ends before it asks again', () => {
    const { cluster, follower, pool, outcomes, enter } = setUp();
    delayAbandons(cluster, follower);
    const [first] = holdsOf(cluster, pool, [entry({ holdMsMax: 60_000, delayMs: 100 })]);
    cluster.time.until(() => first?.isGone === true, 60_000, 'the deadline');
    enter();
    cluster.time.advance(100);

    pool.close(() => {});

    expect(outcomes).toMatchObject([{ kind: 'failed', error: { outcome: 'not-applied' } }]);
  });
});

it('frees the hold of an aborted take-over at the deadline of a reentry, although the cluster has no limit for it', () => {
  const { cluster, leader, pool } = setUp();
  const secret = 'ab'.repeat(16);
  holdsOf(cluster, poolAt(cluster, leader), [{ ...entry({ secret }), reenters: false }]);
  const request = { kind: 'take-over', name: 'x', secret, token: undefined } as const;
  pool.acquire({ request, limitMs: undefined }, () => {}).giveUp(aborted);
  cluster.time.advance(500);
  const [first] = holdsOf(cluster, pool, [entry({ holdMsMax: 4_000 })]);
  cluster.time.until(() => first?.isGone === true, 4_000, 'the deadline');

  const next = ask(pool, [reentrant]);
  cluster.time.advance(ttlMs);

  expect(next[0]?.isHeld).toBe(true);
});

it('lets a closing process finish when its last hold, which has a lock delay, is overdue', () => {
  const { cluster, pool } = setUp();
  holdsOf(cluster, pool, [entry({ holdMsMax: 4_000, delayMs: 100 })]);
  let isIdle = false;
  pool.retire(() => {
    isIdle = true;
  });

  cluster.time.advance(4_000);

  expect(isIdle).toBe(true);
});
