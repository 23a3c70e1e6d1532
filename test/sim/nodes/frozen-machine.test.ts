import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { Holder } from '../../node/holder.ts';
import { InvariantChecker } from '../invariant-checker.ts';
import { type HolderProcess, LockChecker } from './lock-checker.ts';

const three = ['n1', 'n2', 'n3'];
const ttlMs = 10_000;

const ready = () => {
  const cluster = new SimulatedCluster(three);
  for (const id of three) cluster.start(id);
  cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'somebody leads');
  const [follower = '', other = ''] = three.filter((id) => id !== cluster.leader());
  return { cluster, follower, other };
};

const holderProcess = (cluster: SimulatedCluster, name: string): HolderProcess => ({
  name,
  isAlive: true,
  isAsleep: false,
  isStopped: false,
  sleptMs: 0,
  clock: cluster.clock(name),
});

const grant = (lockChecker: LockChecker, cluster: SimulatedCluster, name: string, holder: Holder): void => {
  if (holder.hold === undefined) throw new Error('nothing is held');
  lockChecker.granted(holderProcess(cluster, name), holder.hold, lockChecker.requestTime());
};

/**
 * Checks two holders of one lock. The machine of the first one was stopped with its clocks until the second one had the
 * lock.
 */
const checkOvertaken = (options: { readonly ttlMs?: number }): void => {
  const lockChecker = new LockChecker(new InvariantChecker([]), {
    isBounded: true,
    afterTurn: (check) => check(),
    ...options,
  });
  const { cluster, follower, other } = ready();
  grant(lockChecker, cluster, follower, new Holder(cluster, follower, ttlMs).get('x'));
  cluster.clock(follower).freeze();
  const next = new Holder(cluster, other, ttlMs).get('x');
  for (const id of three) cluster.cut(id, follower);
  cluster.clock(follower).resume();
  grant(lockChecker, cluster, other, next);
};

describe('the lock checker', () => {
  it('tolerates a holder whose machine and clocks were frozen until its session had ended', () => {
    expect(() => checkOvertaken({ ttlMs })).not.toThrow();
  });

  it('reports two holders if it does not know the TTL', () => {
    expect(() => checkOvertaken({})).toThrow(/O1/);
  });

  it('reports two holders if the session of the frozen one cannot have ended', () => {
    const lockChecker = new LockChecker(new InvariantChecker([]), {
      isBounded: true,
      afterTurn: (check) => check(),
      ttlMs,
    });
    const [one, split] = [ready(), ready()];
    grant(lockChecker, one.cluster, one.follower, new Holder(one.cluster, one.follower, ttlMs).get('x'));
    one.cluster.clock(one.follower).freeze();
    one.cluster.time.advance(ttlMs / 4);
    one.cluster.clock(one.follower).resume();

    // A second cluster grants the same lock, as after a split brain.
    new Holder(split.cluster, split.other, ttlMs).get('y');
    const next = new Holder(split.cluster, split.other, ttlMs).get('x');

    expect(() => {
      grant(lockChecker, split.cluster, split.other, next);
      lockChecker.check();
    }).toThrow(/O1/);
  });
});
