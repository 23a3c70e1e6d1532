import { describe, expect, test } from 'vitest';
import { commitNotice, durableNotice } from '../../raft/index.ts';
import { logOf, payloadOf, votersOf } from './entries.ts';
import { accepted, append, appendOf, heartbeatReply, preVoteReply, rejected, voteReply } from './messages.ts';
import { Node } from './node.ts';

/** `a` leads term 1, and all peers know that entry 1 is committed. Its next writes wait for `sync`. */
function settledLeader(peers = ['b', 'c']) {
  const node = new Node('a', { configuration: votersOf('a', ...peers) }).step({ kind: 'campaign' });
  node.receive(...peers.map((from) => preVoteReply({ term: 1, from })));
  node.receive(...peers.map((from) => voteReply({ term: 1, from })));
  node.receive(...peers.map((from, at) => accepted({ term: 1, from, request: at + 1, match: 1 })));
  node.outbox.length = 0;
  node.syncsAtOnce = false;
  return node;
}

const proposeFor = (node: Node, ...awaitedBy: string[]) =>
  node.step({ kind: 'propose', id: 1, payload: payloadOf('x'), awaitedBy });

const sentWith = (node: Node, request: number) => node.sent('append').filter((message) => message.request === request);

/** A follower in term 2 with these entries, which are not durable yet. */
function writingFollower(terms: number[]) {
  const node = new Node('a', { term: 2 });
  node.syncsAtOnce = false;
  return node.receive(appendOf(logOf(terms), { from: 1, to: terms.length }, { term: 2 }));
}

const notice = (prevIndex: number) => append({ term: 2, request: durableNotice, prevIndex, prevTerm: 2 });

describe('a leader', () => {
  test('sends an entry first to the follower that waits for it', () => {
    const node = proposeFor(settledLeader(), 'c');

    expect(node.sent('append').map(({ to }) => to)).toEqual(['c', 'b']);
  });

  test('sends no durable notice until it has committed an entry that it must commit first', () => {
    const node = settledLeader().step({ kind: 'propose', id: 1, payload: payloadOf('x'), leaderCommitsFirst: true });

    const before = sentWith(proposeFor(node, 'c').sync(), durableNotice);
    const after = sentWith(node.receive(accepted({ term: 1, from: 'b', request: 3, match: 2 })), durableNotice);

    expect(before).toEqual([]);
    expect(after).toMatchObject([{ to: 'c', prevIndex: 3 }]);
  });

  test('sends a durable notice to that follower alone, once, and only after its own write', () => {
    const node = proposeFor(settledLeader(), 'c');

    const before = sentWith(node, durableNotice);
    const after = sentWith(node.sync(), durableNotice);
    const later = sentWith(node.pass(1), durableNotice);

    expect(before).toEqual([]);
    expect(after).toMatchObject([{ to: 'c', prevIndex: 2, prevTerm: 1, entries: [], commit: 1 }]);
    expect(later).toEqual([]);
  });

  test('names only the entries that are durable', () => {
    const node = proposeFor(proposeFor(settledLeader(), 'c'), 'c');

    expect(sentWith(node.sync(1), durableNotice)).toMatchObject([{ prevIndex: 2 }]);
  });

  test('sends none if it is no quorum with the follower', () => {
    const node = proposeFor(settledLeader(['b', 'c', 'd']), 'c');

    expect(sentWith(node.sync(), durableNotice)).toEqual([]);
  });

  test('sends none while a configuration is not committed', () => {
    const node = settledLeader().step({ kind: 'update-address', id: 9, member: { id: 'b', address: 'elsewhere:1' } });

    proposeFor(node, 'c').sync();

    expect(node.status).toMatchObject({ configIndex: 2, durableIndex: 3, commitIndex: 1 });
    expect(sentWith(node, durableNotice)).toEqual([]);
  });

  test('sends none to a follower that has lost entries', () => {
    const node = proposeFor(settledLeader(), 'c');

    node.receive(rejected({ term: 1, from: 'c', request: 3, prevIndex: 1, lastIndex: 0 })).sync();

    expect(node.status.progress).toMatchObject([{ reverted: false }, { reverted: true }]);
    expect(sentWith(node, durableNotice)).toEqual([]);
  });

  test('ignores the refusal of a notice from its earlier term', () => {
    const node = settledLeader().receive(rejected({ term: 1, from: 'c', request: durableNotice, lastIndex: 1 }));

    expect(sentWith(proposeFor(node, 'c').sync(), durableNotice)).toHaveLength(1);
  });

  test.each([
    ['saves the commit notice if that follower has acknowledged the entry', 'c', ['b']],
    ['sends the commit notice all the same if that follower is slower than another', 'b', ['b', 'c']],
  ])('%s', (_, from, notified) => {
    const node = proposeFor(settledLeader(), 'c').sync();

    node.receive(accepted({ term: 1, from, request: 4, match: 2 }));

    expect(sentWith(node, commitNotice).map(({ to }) => to)).toEqual(notified);
  });
});

describe('a follower', () => {
  test('commits when the notice comes after its own write, and does not reply', () => {
    const node = writingFollower([1, 2]).sync();
    node.outbox.length = 0;

    node.receive(notice(2));

    expect(node.applied).toHaveLength(2);
    expect(node.outbox).toEqual([]);
  });

  test('waits for its own write when the notice comes first', () => {
    const node = writingFollower([1, 2]).receive(notice(2));

    const before = node.status.commitIndex;

    expect([before, node.sync().status.commitIndex]).toEqual([0, 2]);
  });

  test('commits no more than the leader has on its disk', () => {
    expect(writingFollower([2, 2, 2]).sync().receive(notice(2)).status.commitIndex).toBe(2);
  });

  test('does not count the copies of an entry of an earlier term', () => {
    const node = writingFollower([1]).receive(appendOf(logOf([1, 2]), { from: 2, to: 2 }, { term: 2 }), notice(2));

    node.sync(1);

    expect(node.status).toMatchObject({ durableIndex: 1, commitIndex: 0 });
  });

  test('ignores a notice for entries that it does not have', () => {
    const node = writingFollower([2]).sync().receive(notice(2));

    expect(node.status.commitIndex).toBe(0);
  });

  test('forgets the notice when another leader replaces the entries', () => {
    const node = writingFollower([2]).receive(notice(1));

    node.receive(appendOf(logOf([3]), { from: 1, to: 1 }, { term: 3, from: 'c' })).sync();

    expect(node.status).toMatchObject({ durableIndex: 1, commitIndex: 0 });
  });
});

describe('a read after a durable notice', () => {
  function reading(input = {}) {
    const node = proposeFor(settledLeader(), 'c').sync();
    node.step({ kind: 'read', id: 7, ...input });
    return node.receive(heartbeatReply({ term: 1, round: node.sent('heartbeat')[0]?.round ?? 0 }));
  }

  test('includes the entry, and waits until the leader has committed it', () => {
    const node = reading();

    const before = [...node.reads];
    node.receive(accepted({ term: 1, request: 4, match: 2 }));

    expect(before).toEqual([]);
    expect(node.reads).toMatchObject([{ id: 7, kind: 'confirmed', index: 2 }]);
  });

  test('is refused if the leader steps down before that', () => {
    expect(reading().receive(append({ term: 2 })).reads).toMatchObject([{ id: 7, kind: 'refused' }]);
  });

  test('does not wait if it only confirms the leadership', () => {
    expect(reading({ leadershipOnly: true }).reads).toMatchObject([{ id: 7, kind: 'confirmed', index: 1 }]);
  });

  test('of a follower waits as well', () => {
    const node = proposeFor(settledLeader(), 'c').sync();
    node.receive({ kind: 'read-request', from: 'b', to: 'a', term: 1, read: 5 });
    node.receive(heartbeatReply({ term: 1, round: node.sent('heartbeat')[0]?.round ?? 0 }));

    const before = node.sent('read-reply');
    node.receive(accepted({ term: 1, request: 4, match: 2 }));

    expect(before).toEqual([]);
    expect(node.sent('read-reply')).toMatchObject([{ read: 5, index: 2 }]);
  });
});
