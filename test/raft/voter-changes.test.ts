import { describe, expect, test } from 'vitest';
import type { MemberChange } from '../../raft/index.ts';
import { CoreCluster } from './core-cluster.ts';
import { member, votersOf } from './entries.ts';
import { electionTimeout, heartbeatInterval, Node } from './node.ts';

/** The first nodes are voters, and the others know nothing yet. */
function clusterOf(voters: readonly string[], ...others: readonly string[]): CoreCluster {
  const first = votersOf(...voters);
  return new CoreCluster(
    [...voters, ...others].map(
      (id, at) => new Node(id, { configuration: voters.includes(id) ? first : votersOf(), seed: at + 1 }),
    ),
  );
}

const change = (node: Node, what: MemberChange): Node => node.step({ kind: 'change-members', id: 5, change: what });

const setVoters = (node: Node, ...voters: readonly string[]): Node => change(node, { kind: 'set-voters', voters });

function addLearners(cluster: CoreCluster, leader: Node, ...ids: readonly string[]): void {
  for (const id of ids) {
    change(leader, { kind: 'add-learner', member: member(id) });
    cluster.wait(2 * heartbeatInterval);
  }
}

const voterIds = (node: Node): readonly string[] => node.status.configuration.voters.map(({ id }) => id);

describe('a new set of voters', () => {
  test('goes from one to three to five and back to three in one change each, and every set can commit', () => {
    const cluster = clusterOf(['a'], 'b', 'c', 'd', 'e');
    const leader = cluster.elect('a');

    for (const voters of [
      ['a', 'b', 'c'],
      ['a', 'b', 'c', 'd', 'e'],
      ['a', 'd', 'e'],
    ]) {
      addLearners(cluster, leader, ...voters.filter((id) => !voterIds(leader).includes(id)));
      const before = leader.applied.filter(({ kind }) => kind === 'configuration').length;
      setVoters(leader, ...voters);
      cluster.wait(3 * heartbeatInterval);

      expect(leader.applied.filter(({ kind }) => kind === 'configuration')).toHaveLength(before + 2);
      expect(leader.status.configuration).toEqual(votersOf(...voters));
      leader.propose('x');
      cluster.settle();
      expect(leader.status.commitIndex).toBe(leader.status.lastIndex);
    }
  });

  test.each([false, true])(
    'is completed before a transfer, although its target has the whole log (final: %s)',
    (isFinal) => {
      const cluster = clusterOf(['a', 'b', 'c'], 'd', 'e');
      const leader = cluster.elect('a');
      addLearners(cluster, leader, 'd', 'e');
      cluster.connect(['a', 'd', 'e']);
      setVoters(leader, 'a', 'd', 'e');
      cluster.settle();

      leader.step({ kind: 'transfer', to: 'd', isFinal });
      cluster.settle();
      expect(cluster.leaders()).toEqual(['a']);

      cluster.connect(['a', 'b', 'c', 'd', 'e']);
      cluster.wait(electionTimeout - heartbeatInterval);
      expect(cluster.leaders()).toEqual(['d']);
      expect(cluster.node('d').status.configuration).toEqual(votersOf('a', 'd', 'e'));
    },
  );

  test('is not committed without a majority of the old voters', () => {
    const cluster = clusterOf(['a', 'b', 'c'], 'd', 'e');
    const leader = cluster.elect('a');
    addLearners(cluster, leader, 'd', 'e');
    cluster.connect(['a', 'd', 'e']);

    setVoters(leader, 'a', 'd', 'e');
    cluster.settle();
    const alone = leader.status.commitIndex;
    cluster.connect(['a', 'b', 'c', 'd', 'e']).wait(3 * heartbeatInterval);

    expect(alone).toBeLessThan(leader.status.commitIndex);
    expect(voterIds(leader)).toEqual(['a', 'd', 'e']);
  });

  test('may leave out the leader, which hands over and steps down', () => {
    const cluster = clusterOf(['a', 'b', 'c']);
    setVoters(cluster.elect('a'), 'b', 'c');

    cluster.wait(2 * electionTimeout);

    const [leader = '', ...others] = cluster.leaders();
    expect([others, ['b', 'c'].includes(leader)]).toEqual([[], true]);
    expect(voterIds(cluster.node(leader))).toEqual(['b', 'c']);
  });

  test.each([1, 2])('is completed by the next leader when the leader dies after configuration %i', (steps) => {
    const cluster = clusterOf(['a', 'b', 'c'], 'd', 'e');
    const leader = cluster.elect('a');
    addLearners(cluster, leader, 'd', 'e');
    const configurations = (): number => leader.disk.entries.filter(({ kind }) => kind === 'configuration').length;
    const before = configurations();

    setVoters(leader, 'a', 'b', 'c', 'd', 'e');
    while (configurations() < before + steps) cluster.round();
    cluster.round();
    cluster.isolate('a');
    cluster.wait(6 * electionTimeout);

    const next = cluster.leaders().find((id) => id !== 'a') ?? '';
    expect(cluster.node(next).status.configuration).toEqual(votersOf('a', 'b', 'c', 'd', 'e'));
  });
});

describe('a membership change is refused', () => {
  const reasonOf = (node: Node): unknown => node.proposals.at(-1);

  test('if a new voter has not caught up, or is silent', () => {
    const cluster = clusterOf(['a', 'b', 'c'], 'd');
    const leader = cluster.elect('a');
    cluster.isolate('d');
    addLearners(cluster, leader, 'd');

    expect(reasonOf(setVoters(leader, 'a', 'b', 'c', 'd'))).toMatchObject({ kind: 'refused', reason: 'not-caught-up' });

    cluster.connect(['a', 'b', 'c', 'd']).wait(3 * heartbeatInterval);
    expect(reasonOf(setVoters(leader, 'a', 'b', 'c', 'd'))).toMatchObject({ kind: 'accepted' });
  });

  test('if the new voters would have no majority, but not if the silent one is left out', () => {
    const cluster = clusterOf(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.isolate('c');
    cluster.wait(2 * electionTimeout);

    expect(reasonOf(setVoters(leader, 'a', 'c'))).toMatchObject({ kind: 'refused', reason: 'no-new-quorum' });
    expect(reasonOf(setVoters(leader, 'a', 'b'))).toMatchObject({ kind: 'accepted' });
  });

  test('while another one is under way', () => {
    const cluster = clusterOf(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    setVoters(leader, 'a', 'b');

    expect(reasonOf(setVoters(leader, 'a', 'c'))).toMatchObject({ kind: 'refused', reason: 'change-in-progress' });
  });

  test.each<[string, MemberChange]>([
    ['no current voter among the new ones', { kind: 'set-voters', voters: ['d'] }],
    ['no voters', { kind: 'set-voters', voters: [] }],
    ['an unknown voter', { kind: 'set-voters', voters: ['a', 'x'] }],
    ['a voter named twice', { kind: 'set-voters', voters: ['a', 'a', 'b'] }],
    ['the same voters in another order', { kind: 'set-voters', voters: ['c', 'b', 'a'] }],
    ['a member as a learner', { kind: 'add-learner', member: member('b') }],
    ['a learner twice', { kind: 'add-learner', member: member('d') }],
    ['a learner without an address', { kind: 'add-learner', member: { id: 'e', address: '' } }],
    ['a voter removed as a learner', { kind: 'remove-learner', member: 'b' }],
  ])('with %s', (_name, what) => {
    const cluster = clusterOf(['a', 'b', 'c'], 'd');
    const leader = cluster.elect('a');
    addLearners(cluster, leader, 'd');
    const { lastIndex } = leader.status;

    expect(reasonOf(change(leader, what))).toMatchObject({ kind: 'refused', reason: 'bad-change' });
    expect(leader.status.lastIndex).toBe(lastIndex);
  });
});

test('a learner that was removed gets no more entries, and can be added again', () => {
  const cluster = clusterOf(['a', 'b', 'c'], 'd');
  const leader = cluster.elect('a');
  addLearners(cluster, leader, 'd');

  change(leader, { kind: 'remove-learner', member: 'd' });
  cluster.wait(2 * heartbeatInterval);
  leader.propose('x');
  cluster.wait(2 * heartbeatInterval);
  expect(leader.status.configuration).toEqual(votersOf('a', 'b', 'c'));
  expect(cluster.node('d').status.lastIndex).toBeLessThan(leader.status.lastIndex);

  addLearners(cluster, leader, 'd');
  expect(cluster.node('d').status.lastIndex).toBe(leader.status.lastIndex);
});
