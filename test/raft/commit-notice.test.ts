import { describe, expect, test } from 'vitest';
import { commitNotice } from '../../raft/index.ts';
import { logOf } from './entries.ts';
import { accepted, append, appendOf, rejected } from './messages.ts';
import { leaderOver, Node } from './node.ts';

const notice = { term: 2, request: commitNotice, prevIndex: 2, commit: 2 };

describe('a commit notice', () => {
  test('goes to a follower that has not acknowledged the entry yet, once', () => {
    const node = leaderOver([]);
    node.receive(accepted({ term: 1, match: 1 }), accepted({ term: 1, from: 'c', request: 2, match: 1 })).propose('x');
    node.outbox.length = 0;

    node.receive(accepted({ term: 1, request: 3, match: 2 }));
    const early = node.sent('append').filter(({ to }) => to === 'c');
    node.receive(accepted({ term: 1, from: 'c', request: 4, match: 2 }));

    expect(early).toMatchObject([{ request: commitNotice, prevIndex: 2, prevTerm: 1, entries: [], commit: 2 }]);
    expect(node.outbox).toEqual([]);
  });

  test.each([
    ['has the entry', [1, 2], 2],
    ['has an entry of an earlier leader there', [1, 1], 0],
    ['lacks the entry', [1], 0],
  ])('commits only matching entries at a follower that %s, and gets no reply', (_, terms, commitIndex) => {
    const node = new Node('a', { term: 2 }).receive(appendOf(logOf(terms), { from: 1, to: terms.length }, { term: 2 }));
    node.outbox.length = 0;

    node.receive(append({ ...notice, prevTerm: 2 }));

    expect(node.status.commitIndex).toBe(commitIndex);
    expect(node.outbox).toEqual([]);
  });

  test('that is refused changes nothing at the leader', () => {
    const node = leaderOver([]).receive(accepted({ term: 1, match: 1 }));
    const before = node.status.progress;

    node.receive(rejected({ term: 1, request: commitNotice, prevIndex: 1, lastIndex: 0 }));

    expect(node.status.progress).toEqual(before);
  });
});
