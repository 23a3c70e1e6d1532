import { describe, expect, it } from 'vitest';
import { isJoint } from '../../../raft/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { three } from '../client.ts';
import { fleetOf, recorded, withCores } from '../founded-cluster.ts';
import { ask, clusterWith, membersOf, policy, standby } from '../member-cluster.ts';

const minute = 60_000;

function restartEmpty(cluster: SimulatedCluster, nodeId: string): void {
  cluster.kill(nodeId);
  cluster.disks.get(nodeId)?.wipe();
  cluster.join(nodeId);
}

/** Runs until the new incarnation of the voter is a learner. */
const untilListedTwice = (cluster: SimulatedCluster, nodeId: string): void =>
  cluster.time.until(() => membersOf(cluster).includes(`(${nodeId})`), 10_000, 'the replacement begins');

describe('a voter that loses its disk again during its replacement', () => {
  it('is replaced by its third disk', () => {
    const cluster = recorded(three);
    const [victim = ''] = cluster.followers();
    restartEmpty(cluster, victim);
    untilListedTwice(cluster, victim);

    restartEmpty(cluster, victim);
    cluster.time.advance(5_000);

    expect([membersOf(cluster), cluster.runtime(victim).isReady]).toEqual(['a b c', true]);
  });

  it('is replaced even if another voter, which comes before it, has lost its disk too', () => {
    const cluster = fleetOf('d', 'e');
    restartEmpty(cluster, 'e');
    untilListedTwice(cluster, 'e');
    cluster.kill('e');
    restartEmpty(cluster, 'd');
    cluster.time.advance(2_000);

    restartEmpty(cluster, 'e');
    cluster.time.advance(5_000);

    expect(membersOf(cluster)).toBe('a b c d e');
    expect(['d', 'e'].map((id) => cluster.runtime(id).isReady)).toEqual([true, true]);
  });
});

describe('a replacement blocks other changes for no longer than deadAfter', () => {
  it.each<[string, (cluster: SimulatedCluster) => void]>([
    ['has ended', (cluster) => cluster.kill('d')],
    [
      'answers, but cannot write',
      (cluster) => {
        cluster.time.until(() => cluster.runtime('d').status().clusterId !== undefined, 5_000, 'd is a member');
        cluster.diskMs.set('d', 60 * minute);
      },
    ],
  ])('if the new node %s', (_, fail) => {
    const cluster = fleetOf('d', 'e', 'f', 'g');
    restartEmpty(cluster, 'd');
    untilListedTwice(cluster, 'd');
    fail(cluster);
    cluster.kill('e');

    cluster.time.advance(minute + 20_000);

    expect(membersOf(cluster).split(' ')).toEqual(expect.arrayContaining(['a', 'b', 'c', 'f', 'g']));
  });

  it('also in a cluster without founders', () => {
    const cluster = clusterWith(three, ['d']);
    ask(cluster, standby('d'));
    ask(cluster, policy({ replacesDead: true, deadAfterMs: minute }));
    const [leader = '', victim = ''] = [cluster.leader(), ...cluster.followers()];
    restartEmpty(cluster, victim);
    cluster.time.advance(1_000);
    const outcomes: unknown[] = [];
    cluster.runtime(leader).administer({ kind: 'replace', nodeId: victim }, (outcome) => outcomes.push(outcome));
    untilListedTwice(cluster, victim);
    cluster.kill(victim);

    cluster.time.advance(3 * minute);

    expect(outcomes).toMatchObject([{ failure: { text: 'the new node was removed before it could vote' } }]);
    expect(membersOf(cluster)).toBe([`(${victim})`, ...three.filter((id) => id !== victim), 'd'].join(' '));
  });

  it('also while the request of an administrator waits for its end', () => {
    const cluster = clusterWith(three, ['d']);
    ask(cluster, standby('d'));
    ask(cluster, policy({ deadAfterMs: minute }));
    const [leader = '', victim = ''] = [cluster.leader(), ...cluster.followers()];
    restartEmpty(cluster, victim);
    cluster.time.advance(1_000);
    cluster.runtime(leader).administer({ kind: 'replace', nodeId: victim }, () => {});
    untilListedTwice(cluster, victim);
    cluster.kill(victim);
    const outcomes: unknown[] = [];

    cluster.runtime(leader).administer({ kind: 'add', nodeIds: ['d'], role: 'voter' }, (one) => outcomes.push(one));
    cluster.time.advance(minute + 10_000);

    expect(outcomes).toEqual([{ ok: true }]);
    expect(membersOf(cluster)).toBe('a b c d');
  });
});

describe('a replacement by an administrator', () => {
  /** The leader has led for longer than `deadAfter`, and the blank node of `victim` has asked to join. */
  function withOldLeader() {
    const cluster = clusterWith(three);
    ask(cluster, policy({ deadAfterMs: minute }));
    cluster.time.advance(minute + 10_000);
    const [leader = '', victim = ''] = [cluster.leader(), ...cluster.followers()];
    restartEmpty(cluster, victim);
    cluster.time.advance(1_000);
    const outcomes: unknown[] = [];
    const replace = (): void =>
      cluster.runtime(leader).administer({ kind: 'replace', nodeId: victim }, (outcome) => outcomes.push(outcome));
    return { cluster, victim, outcomes, replace };
  }

  it('is not given up because the new node was silent before its admission', () => {
    const { cluster, victim, outcomes, replace } = withOldLeader();
    cluster.pause(victim);

    replace();
    cluster.time.advance(1_000);
    cluster.resume(victim);
    cluster.time.advance(5_000);

    expect([outcomes, membersOf(cluster)]).toEqual([[{ ok: true }], 'a b c']);
  });

  it('can be repeated with the same data directory after it was given up', () => {
    const { cluster, victim, outcomes, replace } = withOldLeader();
    cluster.kill(victim);
    replace();
    cluster.time.advance(minute + 1_000);

    replace();
    cluster.time.advance(1_000);
    cluster.join(victim);
    cluster.time.advance(5_000);

    expect([outcomes, membersOf(cluster)]).toMatchObject([[{ ok: false }, { ok: true }], 'a b c']);
  });
});

describe('with a distant voter', () => {
  /** `victim` has lost its disk, and the joint configuration waits for the answer of `far`. */
  function inJointConfiguration() {
    const { cluster, coreOf } = withCores();
    const [leader = '', victim = '', far = ''] = [cluster.leader(), ...cluster.followers()];
    cluster.linkMs = (from, to) => (from === far || to === far ? 100 : 1);
    restartEmpty(cluster, victim);
    untilListedTwice(cluster, victim);
    const hasJoint = (): boolean => isJoint(coreOf(leader).configuration) && isJoint(coreOf(victim).configuration);
    cluster.time.until(hasJoint, 5_000, 'the joint configuration');
    return { cluster, leader, victim, far, coreOf };
  }

  it('the new node reports its vote and its place only when the former disk is no member any more', () => {
    const { cluster, leader, victim } = inJointConfiguration();
    const runtime = cluster.runtime(victim);
    const isListedAsVoter = () => runtime.status().members.every(({ id, voter }) => id !== victim || voter);

    cluster.time.until(
      () => runtime.status().role !== 'learner' || isListedAsVoter() || runtime.hasPlace,
      5_000,
      'a vote',
    );
    restartEmpty(cluster, leader);
    cluster.time.advance(10_000);

    expect([runtime.hasPlace, cluster.leader() && membersOf(cluster)]).toEqual([true, 'a b c']);
  });

  it('the new node reports no vote before the configuration that follows is committed', () => {
    const { cluster, leader, victim, coreOf } = inJointConfiguration();

    cluster.time.until(() => cluster.runtime(victim).status().role !== 'learner', 5_000, 'a vote');

    const { configuration, configIndex, commitIndex } = coreOf(leader);
    expect(isJoint(configuration)).toBe(false);
    expect(commitIndex).toBeGreaterThanOrEqual(configIndex);
  });

  it('a leader that stops completes the joint configuration first', () => {
    const { cluster, leader, victim, far } = inJointConfiguration();
    expect(membersOf(cluster)).toContain(`(${victim})`);

    cluster.stop(leader, 3_000, () => {});
    cluster.time.advance(10_000);

    expect([victim, far]).toContain(cluster.leader());
    expect(membersOf(cluster)).toBe('a b c');
  });
});
