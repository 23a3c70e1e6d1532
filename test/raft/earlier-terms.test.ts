import { describe, expect, test } from 'vitest';
import { type Message, roundsBefore } from '../../raft/index.ts';
import { CoreCluster } from './core-cluster.ts';
import { accepted, append, heartbeat, heartbeatReply, preVoteReply, vote, voteReply } from './messages.ts';
import { electionTimeout, leaderOver, Node } from './node.ts';

const read = (id: number) => ({ kind: 'read', id }) as const;

/** `a` leads term 1, and sends messages that do not arrive yet. Then it leads term 2, and all members know that. */
function electedAgain(how: 'stepping down' | 'a restart', send: (leader: Node) => void) {
  const cluster = CoreCluster.of(['a', 'b', 'c']);
  const leader = cluster.elect('a');
  send(leader);
  const old = leader.outbox.splice(0).filter(({ to }) => to === 'b');
  if (how === 'a restart') leader.restart();
  else leader.wait(1.5 * electionTimeout).outbox.splice(0);
  cluster.forget().elect('a');
  leader.reads.length = 0;
  const answer = (): readonly Message[] =>
    cluster
      .node('b')
      .receive(...old)
      .outbox.splice(0);
  return { cluster, leader, answer };
}

describe.each(['stepping down', 'a restart'] as const)('a leader that is elected again after %s', (how) => {
  test('confirms no read with the reply to a heartbeat of its earlier term (S41)', () => {
    const { cluster, leader, answer } = electedAgain(how, (node) => node.step(read(1)));
    const replies = answer();
    cluster.connect(['b', 'c']).forget().elect('c');

    leader.step(read(2)).receive(...replies);

    expect(replies).toMatchObject([{ kind: 'heartbeat-reply', term: leader.status.term }]);
    expect(leader.status.role).toBe('leader');
    expect(leader.reads).toEqual([]);
  });

  test('does not take the refusal of an append of its earlier term for a loss of entries', () => {
    const proposeEight = (node: Node): void => {
      for (let id = 0; id < 8; id += 1) node.propose('x', id);
    };
    const { cluster, leader, answer } = electedAgain(how, proposeEight);
    const refusals = answer();
    leader.propose('y');
    cluster.settle();
    proposeEight(leader);

    leader.receive(...refusals);

    expect(refusals).toHaveLength(8);
    expect(leader.status.progress.map(({ reverted }) => reverted)).toEqual([false, false]);
  });
});

test.each([
  ['its last term', roundsBefore(1) + 1],
  ['release 0.9.0', 1],
])('a reply that repeats a round of %s with the present term counts for no round', (_whose, round) => {
  const leader = leaderOver([1]).receive(accepted({ term: 2, match: 2 }));

  leader.step(read(1)).receive(heartbeatReply({ term: 2, round }));

  expect(leader.reads).toEqual([]);
  expect(leader.status.progress[0]?.round).toBe(0);
  leader.receive(heartbeatReply({ term: 2, round: leader.sent('heartbeat')[0]?.round ?? 0 }));
  expect(leader.reads).toMatchObject([{ kind: 'confirmed' }]);
});

test('the rounds of each term are safe integers, and far from those of the terms around it', () => {
  for (const term of [1, 2, 4_094, 4_095, 4_096, 2 ** 40, Number.MAX_SAFE_INTEGER - 1]) {
    expect(Number.isSafeInteger(roundsBefore(term) + 2 ** 40)).toBe(true);
    expect(Math.abs(roundsBefore(term + 1) - roundsBefore(term))).toBeGreaterThanOrEqual(2 ** 40);
  }
});

test.each<[Message, Partial<Message>]>([
  [heartbeat({ term: 1, round: 7 }), { kind: 'heartbeat-reply', round: 0 }],
  [append({ term: 1, request: 7 }), { kind: 'append-reply', accepted: false, request: 0 }],
  [vote({ term: 1 }), { kind: 'vote-reply', granted: false }],
  [
    { kind: 'read-request', from: 'b', to: 'a', term: 1, read: 7 },
    { kind: 'read-reply', index: undefined },
  ],
])('the reply to a $kind of an earlier term tells only the present term', (request, reply) => {
  const node = new Node('a', { term: 2 }).receive(request);

  expect(node.outbox).toMatchObject([{ ...reply, term: 2 }]);
});

test('a vote counts after the refusal of a request of an earlier term', () => {
  const node = new Node('a', { term: 1 }).step({ kind: 'campaign' });

  node.receive(preVoteReply({ term: 1, granted: false }), preVoteReply({ term: 2 }));
  node.receive(voteReply({ term: 2, granted: false }));
  expect(node.status.role).toBe('candidate');
  node.receive(voteReply({ term: 2 }));

  expect(node.status.role).toBe('leader');
});
