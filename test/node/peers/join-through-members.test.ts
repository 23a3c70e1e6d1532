import { describe, expect, it } from 'vitest';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { add, ask, clusterWith, membersOf, observe, standby } from '../member-cluster.ts';

/** Starts a blank node that knows only `member`. */
function joinThrough(cluster: SimulatedCluster, nodeId: string, member: string): void {
  cluster.membersFor = (id) => (id === nodeId ? { [member]: `${member}:7400` } : cluster.members);
  cluster.join(nodeId);
  cluster.time.advance(1_000);
}

const first = ['a', 'b', 'c'];

describe('a blank node that knows one member', () => {
  it('is admitted if that is a follower', () => {
    const cluster = clusterWith(first);
    const [follower = ''] = cluster.followers();

    joinThrough(cluster, 'd', follower);

    expect(ask(cluster, add('d'))).toEqual({ ok: true });
    expect(membersOf(cluster)).toBe('a b c d');
  });

  it.each([
    ['a standby', standby],
    ['an observer', observe],
  ])('is admitted if that is %s', (_role, request) => {
    const cluster = clusterWith(first, ['e']);
    ask(cluster, request('e'));

    joinThrough(cluster, 'd', 'e');

    expect(ask(cluster, add('d'))).toEqual({ ok: true });
    expect(membersOf(cluster)).toBe('(e) a b c d');
  });

  it('is admitted by a later leader, even if the member has stopped', () => {
    const cluster = clusterWith([...first, 'x', 'y']);
    const [leader = '', member = ''] = [cluster.leader(), ...cluster.followers()];
    joinThrough(cluster, 'd', member);

    cluster.kill(member);
    cluster.kill(leader);
    cluster.time.until(() => cluster.leader() !== undefined, 10_000, 'another leader');
    cluster.start(leader);

    expect(ask(cluster, add('d'))).toEqual({ ok: true });
  });

  it('replaces a voter that the leader looks for at its former address', () => {
    const cluster = clusterWith(first);
    const [lost = '', member = ''] = cluster.followers();
    cluster.kill(lost);
    cluster.disks.delete(lost);
    cluster.addresses.set(lost, 'elsewhere:7400');
    joinThrough(cluster, lost, member);

    const outcomes: AdminOutcome[] = [];
    cluster.runtime(member).administer({ kind: 'replace', nodeId: lost }, (outcome) => outcomes.push(outcome));
    cluster.time.until(() => outcomes.length > 0, 10_000, 'an answer');

    expect(outcomes).toEqual([{ ok: true }]);
  });
});
