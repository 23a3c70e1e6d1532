import { describe, expect, it } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import { wholeSession } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { type AcquireSpec, acquireParams } from '../../acquire-params.ts';
import { openOn, readyCluster, three } from '../client.ts';
import { ask, holdsOf, inMode, plain, poolAt, ttlMs } from '../pools.ts';

const tooMany = Array.from({ length: defaultTableLimits.lossesPerSessionMax + 5 }, (_, n) => plain(`many/${n}`));
const secret = 'a'.repeat(32);
const owned: AcquireSpec = { ...inMode('X'), owner: 'o' };
const sticky: AcquireSpec = { ...inMode('X'), options: { secret, sticky: true } };
const attach: AcquireSpec = { ...plain('x'), takesOver: { secret, token: undefined } };

/** Delays the answers about sessions, so that refusals overtake them. The result fills as the nodes send them. */
function delayAnswersAboutSessions(cluster: SimulatedCluster): readonly unknown[] {
  const answers: unknown[] = [];
  for (const id of three) {
    const runtime = cluster.runtime(id);
    const query = runtime.query.bind(runtime);
    runtime.query = (asked, done) => {
      if (asked.kind !== 'position' || asked.session === 0 || asked.sequence !== wholeSession)
        return query(asked, done);
      query(asked, (outcome) =>
        cluster.clock(id).after(50, () => {
          if (outcome.ok) answers.push(outcome.value);
          done(outcome);
        }),
      );
    };
  }
  return answers;
}

/** A process that can miss more revocations than the table keeps. It then loses its session, which stays until it expires. */
function processAt(place: string, { avoidsOthers = false } = {}) {
  const { cluster, leader, followers } = readyCluster({ limits: { checkpointEntries: 1, keptEntries: 0 } });
  if (avoidsOthers) for (const id of [leader, followers[1]]) cluster.cut(id, 'client');
  const pool = poolAt(cluster, place === 'client' ? place : followers[0]);
  const holds = holdsOf(cluster, pool, tooMany);
  const revokeAll = (): void => {
    const operator = openOn(cluster, leader, 1);
    for (const { name, token } of holds)
      operator.order({ kind: 'force-release', name, token, actor: 'ops', reason: '' });
    cluster.time.advance(1_700);
  };
  const loseSession = (): void => {
    cluster.time.advance(200);
    if (place === 'client') for (const id of three) cluster.cut(id, 'client');
    else cluster.isolate(followers[0]);
    revokeAll();
    cluster.heal();
    cluster.time.until(() => holds[0]?.loss?.reason === 'session', ttlMs / 2, 'the loss of the session');
  };
  /** The result fills with `granted`, or the code of the error. */
  const outcomeOf = (spec: AcquireSpec): readonly string[] => {
    const outcomes: string[] = [];
    pool.acquire(acquireParams(spec), (outcome) =>
      outcomes.push(outcome.kind === 'failed' && 'code' in outcome.error ? outcome.error.code : outcome.kind),
    );
    return outcomes;
  };
  return { cluster, leader, followers, pool, rival: poolAt(cluster, leader), revokeAll, loseSession, outcomeOf };
}

describe.each(['client', 'follower'])('a %s that has lost a session which the cluster still has', (place) => {
  it('gets the lock of an owner again after a wait, and is not refused as a deadlock', () => {
    const { cluster, pool, loseSession, outcomeOf } = processAt(place);
    holdsOf(cluster, pool, [owned]);
    loseSession();

    const outcomes = outcomeOf(owned);
    cluster.time.advance(1_000);
    expect(outcomes).toEqual([]);
    cluster.time.advance(2 * ttlMs);

    expect(outcomes).toEqual(['granted']);
  });

  it('learns that a sticky request was not granted when that session has expired, and no sooner', () => {
    const { cluster, pool, rival, loseSession, outcomeOf } = processAt(place);
    holdsOf(cluster, rival, [plain('x')]);
    ask(pool, [sticky]);
    const exists = delayAnswersAboutSessions(cluster);
    loseSession();

    const outcomes = outcomeOf(attach);
    cluster.time.until(() => exists.includes(null), 2 * ttlMs, 'the expiry');
    expect([exists[0], outcomes]).toEqual([true, []]);
    cluster.time.advance(200);

    expect(outcomes).toEqual(['NOT_HELD']);
  });

  it('is refused without waiting for a heartbeat if that session has expired while the process was idle', () => {
    const { cluster, pool, rival, loseSession, outcomeOf } = processAt(place);
    holdsOf(cluster, rival, [plain('x')]);
    ask(pool, [sticky]);
    loseSession();
    cluster.time.advance(2 * ttlMs);
    delayAnswersAboutSessions(cluster);

    const outcomes = outcomeOf(attach);
    cluster.time.advance(200);

    expect(outcomes).toEqual(['NOT_HELD']);
  });
});

it('does not take a session for gone whose close was lost, and that the next node refuses to attach', () => {
  const { cluster, leader, followers, pool, revokeAll, outcomeOf } = processAt('client', { avoidsOthers: true });
  const [hold] = holdsOf(cluster, pool, [owned]);
  const others = [leader, followers[1]];
  for (const id of others) cluster.cut(id, followers[0]);
  revokeAll();
  cluster.time.advance(ttlMs / 2);
  // A new leader gives the session a whole TTL.
  for (const id of others) cluster.kill(id);
  for (const id of others) cluster.start(id);
  cluster.time.until(() => hold?.loss?.reason === 'deadline', ttlMs, 'the deadline');
  cluster.time.advance(100);
  const exists = delayAnswersAboutSessions(cluster);
  cluster.kill(followers[0]);
  cluster.heal();

  const outcomes = outcomeOf(owned);
  cluster.time.advance(3 * ttlMs);

  expect([exists[0], outcomes]).toEqual([true, ['granted']]);
});

it.each([
  ['follower', 'granted'],
  // The waiter of a client that has lost its connection is passed over.
  ['client', 'NOT_HELD'],
])(
  'a %s whose lost session is next in the queue for a sticky hold attaches it with the outcome %s',
  (place, outcome) => {
    const { cluster, pool, rival, loseSession, outcomeOf } = processAt(place);
    const [ahead] = holdsOf(cluster, rival, [plain('x')]);
    ask(pool, [sticky]);
    loseSession();

    const outcomes = outcomeOf(attach);
    cluster.time.advance(1_000);
    ahead?.release(() => {});
    cluster.time.advance(2 * ttlMs);

    expect(outcomes).toEqual([outcome]);
    const next = ask(rival, [plain('x')]);
    cluster.time.advance(1_000);
    expect(next).toHaveLength(outcome === 'granted' ? 0 : 1);
  },
);
