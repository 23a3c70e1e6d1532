import { describe, expect, test } from 'vitest';
import { CoreCluster } from './core-cluster.ts';
import { logOf } from './entries.ts';
import { append, heartbeat, preVote, rejected, vote } from './messages.ts';
import { electionTimeout, heartbeatInterval, Node } from './node.ts';

describe('leader stickiness', () => {
  test('a voter in contact with its leader refuses candidates, without adopting their term', () => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));
    node.sent('heartbeat-reply');

    node.wait(electionTimeout - 50).receive(preVote({ term: 4, from: 'c' }), vote({ term: 4, from: 'c' }));
    const refused = [...node.sent('pre-vote-reply'), ...node.sent('vote-reply')].map(({ granted }) => granted);
    node.pass(50).receive(preVote({ term: 4, from: 'c' }));

    expect(refused).toEqual([false, false]);
    expect(node.status.term).toBe(3);
    expect(node.sent('pre-vote-reply')).toMatchObject([{ granted: true }]);
  });

  test.each([1, 2, 3])('a voter that has refused a candidate campaigns as early as its leader allows (%i)', (seed) => {
    const refusing = () =>
      new Node('a', { term: 3, seed }).receive(heartbeat({ term: 3, from: 'b' }), preVote({ term: 4, from: 'c' }));

    const silent = refusing().wait(electionTimeout + heartbeatInterval);
    const heard = refusing()
      .wait(electionTimeout / 2)
      .receive(heartbeat({ term: 3, from: 'b' }))
      .wait(electionTimeout / 2 + heartbeatInterval);

    expect([silent.status.role, heard.status.role]).toEqual(['pre-candidate', 'follower']);
  });

  test('a vote request from a leadership transfer is not refused', () => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));

    node.receive(vote({ term: 4, from: 'c', transfer: true }));

    expect(node.sent('vote-reply')).toMatchObject([{ granted: true, term: 4 }]);
  });

  test('a pre-vote from the current leader is granted despite its recent heartbeats', () => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));

    node.receive(preVote({ term: 4, from: 'b' }));

    expect(node.sent('pre-vote-reply')).toMatchObject([{ granted: true }]);
  });

  test('a leader in contact with a quorum refuses candidates too', () => {
    const leader = CoreCluster.of(['a', 'b', 'c']).elect('a');

    leader.receive(vote({ term: 7, from: 'c', lastIndex: 9, lastTerm: 6 }));

    expect(leader.status).toMatchObject({ role: 'leader', term: 1 });
  });

  test('a follower whose leader refuses connections starts a pre-vote within a heartbeat interval', () => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));

    node.step({ kind: 'unreachable', peer: 'b', refused: true }).pass(heartbeatInterval);

    expect(node.status.role).toBe('pre-candidate');
  });

  test.each([
    ['a silent leader', { kind: 'unreachable', peer: 'b', refused: false } as const],
    ['another peer', { kind: 'unreachable', peer: 'c', refused: true } as const],
  ])('%s that is unreachable does not lift stickiness', (_who, input) => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));

    node
      .step(input)
      .pass(heartbeatInterval)
      .receive(preVote({ term: 4, from: 'c' }));

    expect(node.status.role).toBe('follower');
    expect(node.sent('pre-vote-reply')).toMatchObject([{ granted: false }]);
  });

  test('a voter whose leader refuses connections grants pre-votes', () => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));

    node.step({ kind: 'unreachable', peer: 'b', refused: true }).receive(preVote({ term: 4, from: 'c' }));

    expect(node.sent('pre-vote-reply')).toMatchObject([{ granted: true }]);
  });

  test('stickiness resumes at the next heartbeat of the leader', () => {
    const node = new Node('a', { term: 3 }).receive(heartbeat({ term: 3, from: 'b' }));

    node.step({ kind: 'unreachable', peer: 'b', refused: true }).receive(heartbeat({ term: 3, from: 'b' }));
    node.pass(heartbeatInterval).receive(preVote({ term: 4, from: 'c' }));

    expect(node.status.role).toBe('follower');
    expect(node.sent('pre-vote-reply')).toMatchObject([{ granted: false }]);
  });

  test('after the leader is killed, another is elected within a few heartbeats, even if one node notices late', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.elect('a');
    cluster.isolate('a');

    cluster.node('b').step({ kind: 'unreachable', peer: 'a', refused: true });
    cluster.wait(150);
    cluster.node('c').step({ kind: 'unreachable', peer: 'a', refused: true });
    cluster.wait(350);

    expect(cluster.leaders().filter((id) => id !== 'a')).toHaveLength(1);
  });
});

describe('heartbeats', () => {
  const beatsIn = (cluster: CoreCluster, ms: number): number => {
    const before = cluster.delivered.length;
    cluster.wait(ms);
    return cluster.delivered.slice(before).filter(({ kind, to }) => kind === 'heartbeat' && to === 'b').length;
  };

  test('are less frequent while the cluster is idle, and the leader stays', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.elect('a');
    cluster.wait(electionTimeout);

    expect(beatsIn(cluster, 10 * electionTimeout)).toBe(50);
    expect(cluster.leaders()).toEqual(['a']);
  });

  /** Proposes an entry every 50 ms, and counts the heartbeats meanwhile. */
  const busyBeatsIn = (cluster: CoreCluster, ms: number): number => {
    let beats = 0;
    for (let passed = 0; passed < ms; passed += 50) {
      cluster.node('a').propose('x');
      beats += beatsIn(cluster.settle(), 50);
    }
    return beats;
  };

  test('are rare while all members acknowledge entries, and return an interval after the last one', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.elect('a');
    cluster.wait(electionTimeout);

    const busy = busyBeatsIn(cluster, 4 * electionTimeout + 200);
    cluster.isolate('c');
    cluster.node('a').propose('x');

    expect(busy).toBe(10);
    expect(beatsIn(cluster, heartbeatInterval)).toBe(1);
  });

  test.each(['append-reply', 'heartbeat-reply'])('stay frequent beside entries if one member loses each %s', (lost) => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.elect('a');
    cluster.loses = ({ kind, from }) => kind === lost && from === 'c';
    cluster.wait(electionTimeout);

    expect(busyBeatsIn(cluster, electionTimeout)).toBeGreaterThanOrEqual(electionTimeout / heartbeatInterval);
  });

  test('are sent at every interval while a member is behind', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    cluster.elect('a');
    cluster.wait(electionTimeout);
    cluster.cut('a', 'c');

    cluster.node('a').propose('x', 1);
    cluster.settle();

    expect(beatsIn(cluster, electionTimeout)).toBeGreaterThanOrEqual(electionTimeout / heartbeatInterval);
  });
});

describe('the quorum check', () => {
  test('a leader without contact refuses proposals after half an election timeout and steps down after one', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a').propose('in time', 1);
    cluster.settle();
    cluster.isolate('a');

    cluster.wait(electionTimeout / 2 + 50);
    leader.propose('too late', 2);
    const middle = leader.status.role;
    cluster.wait(electionTimeout / 2);

    expect(leader.proposals.map(({ id, kind }) => [id, kind])).toEqual([
      [1, 'accepted'],
      [2, 'refused'],
    ]);
    expect(leader.proposals[1]).toMatchObject({ reason: 'no-quorum' });
    expect(middle).toBe('leader');
    expect(leader.status).toMatchObject({ role: 'follower', term: 1 });
  });

  test('contact that returns in time lets the leader go on without an election', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.isolate('a');
    cluster.wait(electionTimeout * 0.8);
    cluster.heal();

    cluster.wait(heartbeatInterval);
    leader.propose('again', 1);

    expect(leader.proposals).toMatchObject([{ kind: 'accepted', term: 1 }]);
  });

  test.each([
    ['send but not receive', ['b', 'c'], ['a']],
    ['receive but not send', ['a'], ['b', 'c']],
  ])('a leader that can %s refuses proposals, steps down, and is replaced (S13)', (_what, senders, receivers) => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const former = cluster.elect('a');
    for (const from of senders) for (const to of receivers) cluster.cut(from, to);

    cluster.wait(electionTimeout / 2 + 50);
    former.propose('x', 1);
    cluster.wait(5 * electionTimeout);

    expect(former.proposals).toMatchObject([{ id: 1, kind: 'refused' }]);
    expect(former.status.role).not.toBe('leader');
    expect(cluster.leaders()).toHaveLength(1);
  });

  test('a leader steps down if its connections break before any append arrives, despite heartbeat replies', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.loses = ({ kind, from }) => kind === 'append' && from === 'a';
    leader.propose('x', 1);

    for (let ms = 0; ms < 2 * electionTimeout; ms += 300) {
      for (const peer of ['b', 'c']) {
        cluster.wait(150);
        leader.step({ kind: 'unreachable', peer, refused: false });
      }
    }

    expect(leader.status.role).not.toBe('leader');
  });

  test('a busy leader stays when connections break after a long wait for answers', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.settle();
    cluster.loses = ({ kind }) => kind === 'append-reply';
    leader.propose('x', 1);

    cluster.wait(electionTimeout * 0.9);
    for (const peer of ['b', 'c']) leader.step({ kind: 'unreachable', peer, refused: false });
    cluster.wait(electionTimeout * 0.9);
    cluster.loses = () => false;
    cluster.wait(electionTimeout);
    leader.propose('y', 2);
    cluster.settle();

    expect(leader.status).toMatchObject({ role: 'leader', term: 1 });
    expect(leader.proposals).toMatchObject([{ kind: 'accepted' }, { kind: 'accepted' }]);
  });

  test('a leader stays if one follower fails before the other, just restarted, has answered an append', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.settle();

    for (const [peer, other] of [
      ['b', 'c'],
      ['c', 'b'],
    ] as const) {
      // The append is on its way when the process ends.
      cluster.loses = ({ kind, from }) => kind === 'append-reply' && from === peer;
      leader.propose('x', 1);
      cluster.wait(heartbeatInterval);
      leader.step({ kind: 'unreachable', peer, refused: true });
      cluster.loses = ({ from, to }) => from === peer || to === peer;
      for (let tries = 0; tries < 10; tries += 1) {
        cluster.wait(electionTimeout / 5);
        leader.step({ kind: 'unreachable', peer, refused: true });
      }
      cluster.loses = ({ kind, from, to }) =>
        (kind === 'append-reply' && from === peer) || from === other || to === other;
      cluster.wait(electionTimeout * 1.2);
      cluster.loses = () => false;
      cluster.wait(heartbeatInterval);
    }

    expect(leader.status).toMatchObject({ role: 'leader', term: 1 });
  });

  test('a leader stays while followers with slow disks answer only heartbeats', () => {
    const cluster = CoreCluster.of(['a', 'b', 'c']);
    const leader = cluster.elect('a');
    cluster.settle();
    cluster.loses = ({ kind }) => kind === 'append-reply';
    leader.propose('x', 1);

    cluster.wait(3 * electionTimeout);

    expect(leader.status.role).toBe('leader');
  });

  test.each([
    { voters: 'abcde', unreached: 'de', hanging: 'b', stays: false },
    { voters: 'abcde', unreached: 'de', hanging: '', stays: true },
    { voters: 'abcde', unreached: 'de', hanging: 'bc', stays: true },
    { voters: 'abc', unreached: 'c', hanging: 'b', stays: true },
  ])('a leader makes way only if others can commit and it cannot: %j', ({ voters, unreached, hanging, stays }) => {
    const cluster = CoreCluster.of([...voters]);
    const leader = cluster.elect('a');
    for (const id of unreached) cluster.cut('a', id);
    cluster.loses = ({ kind, from }) => hanging.includes(from) && kind !== 'heartbeat-reply';
    leader.propose('x', 1);

    cluster.wait(20 * electionTimeout);

    expect(cluster.leaders().map((id) => id === 'a')).toEqual([stays]);
  });

  test('a voter with a higher term rejoins after one election (S10)', () => {
    const entries = logOf([1]);
    const cluster = new CoreCluster([
      new Node('a', { entries, term: 5 }),
      new Node('b', { entries, term: 5, seed: 2 }),
      new Node('c', { entries, term: 9, seed: 3 }),
    ]);
    cluster.isolate('c');
    cluster.elect('a');
    cluster.heal();

    cluster.wait(6 * electionTimeout);

    const leaders = cluster.leaders();
    expect(leaders).toHaveLength(1);
    expect([...cluster.nodes.values()].map(({ status }) => status.term)).toEqual([10, 10, 10]);
  });

  test('each kind of request with a stale term gets a reply with the newer term', () => {
    const node = new Node('a', { entries: logOf([1, 4]) });

    node.receive(append({ term: 2, from: 'b' }), heartbeat({ term: 2, from: 'b' }), vote({ term: 2, from: 'c' }));

    expect(node.outbox.map(({ kind, term }) => [kind, term])).toEqual([
      ['append-reply', 4],
      ['heartbeat-reply', 4],
      ['vote-reply', 4],
    ]);
    expect(node.status.lastIndex).toBe(2);
  });

  test('a rejection with a higher term deposes a leader', () => {
    const leader = CoreCluster.of(['a', 'b', 'c']).elect('a');

    leader.receive(rejected({ term: 8 }));

    expect(leader.status).toMatchObject({ role: 'follower', term: 8, leader: undefined });
  });
});
