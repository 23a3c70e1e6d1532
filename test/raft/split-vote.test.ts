import { describe, expect, test } from 'vitest';
import { CoreCluster } from './core-cluster.ts';
import { votersOf } from './entries.ts';
import { heartbeat, preVoteReply, vote } from './messages.ts';
import { electionTimeout, heartbeatInterval, Node } from './node.ts';

/** The leader is killed, and the other two notice it and campaign at the same moment. No message has arrived yet. */
function afterKillOf(leader: string): CoreCluster {
  const cluster = CoreCluster.of(['a', 'b', 'c']);
  cluster.elect(leader);
  cluster.isolate(leader);
  for (const node of cluster.nodes.values()) {
    if (node.id !== leader) node.step({ kind: 'unreachable', peer: leader, refused: true }).pass(heartbeatInterval);
  }
  return cluster;
}

const leadersBeside = (cluster: CoreCluster, killed: string) => cluster.leaders().filter((id) => id !== killed);

describe('the two survivors of a killed leader', () => {
  test.each([
    ['a', 'b'],
    ['b', 'a'],
    ['c', 'a'],
  ])('split the vote without %s, and elect %s before any time passes', (killed, next) => {
    const cluster = afterKillOf(killed).settle();

    expect(cluster.delivered.filter(({ kind, term }) => kind === 'vote' && term === 2)).toHaveLength(2);
    expect(leadersBeside(cluster, killed)).toEqual([next]);
    expect(cluster.node(next).status.term).toBe(3);
  });

  test('resolve a split vote within an election timeout if they are far apart', () => {
    const cluster = afterKillOf('c');

    // Each message takes longer than a heartbeat interval, so pre-votes are repeated while their replies are under way.
    for (let messages = 0; messages < 5; messages += 1) {
      for (const id of ['a', 'b']) cluster.node(id).wait(1.2 * heartbeatInterval);
      cluster.round();
    }

    expect(cluster.node('a').status).toMatchObject({ role: 'leader', term: 3 });
  });

  test('have a leader again after a timeout if the third voter returns and elects the higher id', () => {
    const cluster = afterKillOf('c');
    cluster.round();
    cluster.round();
    cluster.node('c').restart();
    cluster.connect(['a', 'b'], ['b', 'c']);
    cluster.loses = ({ kind, from, term }) => kind === 'vote' && from === 'a' && term === 3;
    cluster.round();
    cluster.round();
    expect(cluster.node('b').status).toMatchObject({ role: 'leader', term: 2 });
    expect(cluster.node('a').status).toMatchObject({ role: 'candidate', term: 3 });

    cluster.settle().wait(2 * electionTimeout + heartbeatInterval);

    expect(cluster.leaders()).toHaveLength(1);
    expect(cluster.node('a').status.leader).toBe(cluster.leaders()[0]);
  });

  test('elect a leader after a timeout if the second campaign gets lost', () => {
    const cluster = afterKillOf('c');
    cluster.loses = ({ kind, from, term }) => kind === 'vote' && from === 'a' && term === 3;

    expect(leadersBeside(cluster.settle(), 'c')).toEqual([]);
    expect(leadersBeside(cluster.wait(4 * electionTimeout), 'c')).toHaveLength(1);
  });
});

describe('a candidate that is asked for its vote', () => {
  /** `b` has followed `a` in term 1, and is a candidate of term 2. */
  function candidate({ ids = ['a', 'b', 'c'], isLeaderGone = true, syncsAtOnce = true }): Node {
    const node = new Node('b', { configuration: votersOf(...ids), term: 1 });
    node.syncsAtOnce = syncsAtOnce;
    node.receive(heartbeat({ term: 1, from: 'a', to: 'b' }));
    if (isLeaderGone) node.step({ kind: 'unreachable', peer: 'a', refused: true }).pass(heartbeatInterval);
    else node.step({ kind: 'campaign' });
    for (const from of ids.slice(2)) node.receive(preVoteReply({ term: 2, from, to: 'b' }));
    expect(node.status).toMatchObject({ role: 'candidate', term: 2 });
    return node;
  }

  test('begins the next term if the vote is split, but only once', () => {
    const node = candidate({}).receive(vote({ term: 2, from: 'c', to: 'b' }));

    expect(node.status).toMatchObject({ role: 'candidate', term: 3 });
    node.receive(vote({ term: 3, from: 'c', to: 'b' }));
    expect(node.status).toMatchObject({ role: 'candidate', term: 3 });
    expect(node.sent('vote-reply')).toMatchObject([{ granted: false }, { granted: false }]);
  });

  test('asks for votes in the next term only when its vote in that term is durable', () => {
    const node = candidate({ syncsAtOnce: false }).receive(vote({ term: 2, from: 'c', to: 'b' }));
    const asked = () => node.sent('vote').filter(({ term }) => term === 3);

    expect(node.sync(1).disk.hardState).toEqual({ term: 2, votedFor: 'b' });
    expect(asked()).toEqual([]);
    expect(node.sync().disk.hardState).toEqual({ term: 3, votedFor: 'b' });
    expect(asked()).toHaveLength(2);
  });

  test('begins no term while its disk is stalled', () => {
    const node = candidate({}).step({ kind: 'disk-stalled', stalled: true });

    expect(node.receive(vote({ term: 2, from: 'c', to: 'b' })).status.term).toBe(2);
  });

  test.each([
    ['the third voter may still decide', { isLeaderGone: false }, { term: 2, from: 'c' }],
    ['two more voters may still decide', { ids: ['a', 'b', 'c', 'd', 'e'] }, { term: 2, from: 'c' }],
    ['the rival has the lower id', {}, { term: 2, from: 'a' }],
    ['the request is from an earlier term', {}, { term: 1, from: 'c' }],
  ])('goes on if %s', (_case, situation, request) => {
    const node = candidate(situation).receive(vote({ ...request, to: 'b' }));

    expect(node.status).toMatchObject({ role: 'candidate', term: 2 });
  });
});
