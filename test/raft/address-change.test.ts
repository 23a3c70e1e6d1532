import { describe, expect, test } from 'vitest';
import { type Configuration, decodeConfiguration, encodeConfiguration } from '../../raft/index.ts';
import { Membership } from '../../raft/membership.ts';
import { refusalOfAddress } from '../../raft/membership-change.ts';
import { CoreCluster } from './core-cluster.ts';
import { member, votersOf } from './entries.ts';
import { electionTimeout, heartbeatInterval, Node } from './node.ts';

const moved = { id: 'b', address: 'b:2' };
const update = { kind: 'update-address', id: 7, member: moved } as const;

const addressesOf = (node: Node): readonly string[] =>
  node.status.configuration.voters.map(({ id, address }) => `${id} ${address}`);

const answerOf = (node: Node) => node.proposals.find(({ id }) => id === update.id);

describe('a changed address', () => {
  test('appears in the configuration of every member, and nothing else changes', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');

    leader.step(update);
    cluster.settle();

    expect(answerOf(leader)).toMatchObject({ kind: 'accepted' });
    for (const node of cluster.nodes.values()) {
      expect(addressesOf(node)).toEqual(['a a:1', 'b b:2', 'c c:1']);
      expect(node.status).toMatchObject({ leader: 'a', term: leader.status.term });
    }
  });

  test('is written in the first version of the format, without outgoing voters', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a').step(update);
    cluster.settle();

    const entry = leader.applied.find(({ kind }) => kind === 'configuration');

    expect(entry?.payload[0]).toBe(1);
    expect(decodeConfiguration(entry?.payload ?? new Uint8Array())).toEqual({
      voters: [member('a'), moved, member('c')],
      outgoing: [],
      learners: [],
    });
  });

  test('of a learner leaves it a learner', () => {
    const learner = { id: 'd', address: 'd:1', replaces: undefined };
    const configuration: Configuration = { ...votersOf('a'), learners: [learner] };
    const leader = new Node('a', { configuration }).step({ kind: 'campaign' });

    leader.step({ ...update, member: { id: 'd', address: 'd:2' } });

    expect(leader.status.configuration).toEqual({ ...configuration, learners: [{ ...learner, address: 'd:2' }] });
  });

  test('keeps the replication progress that the leader tracks for its peers', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a').propose('x');
    cluster.settle();
    const before = leader.status.progress;

    leader.step(update);

    // No member gets a vote before it has the newest configuration.
    expect(leader.status.progress).toEqual(before.map((peer) => ({ ...peer, mayVote: false })));
    expect(before.every(({ match }) => match > 0)).toBe(true);
  });
});

describe('an address change is refused', () => {
  const refused = (leader: Node, reason: string): void => {
    const before = leader.status.configIndex;

    leader.step(update);

    expect(answerOf(leader)).toMatchObject({ kind: 'refused', reason });
    expect(leader.status.configIndex).toBe(before);
  };

  const withNewcomer = (): CoreCluster => {
    const voters = ['a', 'b', 'c'].map((id, at) => new Node(id, { seed: at + 1 }));
    return new CoreCluster([...voters, new Node('d', { configuration: votersOf(), seed: 9 })]);
  };
  const replace = { kind: 'replace', id: 5, member: member('d'), replaces: 'c' } as const;

  test('while a new member catches up', () => {
    const cluster = withNewcomer();
    const leader = cluster.elect('a');
    cluster.isolate('d');
    leader.step(replace);
    cluster.wait(heartbeatInterval);

    refused(leader, 'change-in-progress');
  });

  test('during a joint configuration', () => {
    const joint = { ...votersOf('b', 'c', 'd'), outgoing: votersOf('a', 'b', 'c').voters };

    expect(refusalOfAddress(joint, moved)).toBe('change-in-progress');
    expect(refusalOfAddress({ ...joint, outgoing: [] }, moved)).toBe(undefined);
  });

  test('before the previous one is committed', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    leader.step({ ...update, id: 6, member: { id: 'c', address: 'c:2' } });

    refused(leader, 'change-in-progress');
  });

  test('before the leader has committed an entry of its term', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.loses = ({ kind }) => kind === 'append-reply';

    refused(cluster.elect('a'), 'change-in-progress');
  });

  test('without a quorum', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.isolate('a');
    cluster.wait(electionTimeout * 0.7);

    refused(leader, 'no-quorum');
  });

  test('by a follower', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.elect('a');

    refused(cluster.node('b'), 'not-leader');
  });

  test.each([
    ['if the address is unchanged', member('b')],
    ['for a non-member', { id: 'x', address: 'x:1' }],
    ['if the address is empty', { id: 'b', address: '' }],
    ['that no configuration can hold', { id: 'b', address: 'b'.repeat(2_000) }],
  ])('%s', (_, wrong) => {
    const leader = CoreCluster.of(['a', 'b', 'c']).elect('a');

    leader.step({ ...update, member: wrong });

    expect(answerOf(leader)).toMatchObject({ kind: 'refused', reason: 'bad-change' });
    expect(leader.status.role).toBe('leader');
  });
});

test('a replacement succeeds after an address change, under a new leader', () => {
  const voters = ['a', 'b', 'c'].map((id, at) => new Node(id, { seed: at + 1 }));
  const cluster = new CoreCluster([...voters, new Node('d', { configuration: votersOf(), seed: 9 })]);
  cluster.elect('a').step(update);
  cluster.settle();

  const leader = cluster
    .forget()
    .elect('b')
    .step({ kind: 'replace', id: 5, member: member('d'), replaces: 'c' });
  cluster.wait(3 * heartbeatInterval);

  expect(addressesOf(leader)).toEqual(['a a:1', 'b b:2', 'd d:1']);
});

test('an entry that changes voters without a joint configuration is rejected', () => {
  const entryOf = (configuration: Configuration) => ({
    index: 1,
    term: 1,
    kind: 'configuration' as const,
    chain: 0,
    payload: encodeConfiguration(configuration),
  });
  const membership = (): Membership => new Membership({ index: 0, configuration: votersOf('a', 'b', 'c') });
  const inOneStep = entryOf(votersOf('a', 'b', 'd'));
  const joint = entryOf({ ...votersOf('a', 'b', 'd'), outgoing: votersOf('a', 'b', 'c').voters });

  expect(() => membership().appended(inOneStep)).toThrow('changes voters in one step');
  expect(() => membership().appended(joint)).not.toThrow();
});
