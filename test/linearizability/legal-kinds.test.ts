import { describe, expect, it } from 'vitest';
import {
  acquired,
  acquireRefused,
  acquireUnanswered,
  counting,
  type Event,
  endlessHolds,
  guardedWrite,
  historyText,
  holdersRead,
  idempotent,
  read,
  releasedLock,
  rw,
  shared,
  three,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite } from './index.ts';

type HistoryCase = readonly [claim: string, meta: Partial<MetaToWrite>, events: readonly Event[]];

const reentries: readonly HistoryCase[] = [
  [
    'the holder gets its token again, one release frees',
    idempotent,
    [acquired('A', [0, 1], 1), acquired('A', [2, 3], 1), releasedLock('A', [4, 5], 1), acquired('B', [6, 7], 2)],
  ],
  [
    'as many releases as acquires',
    counting,
    [
      acquired('A', [0, 1], 1),
      acquired('A', [2, 3], 1),
      holdersRead([4, 5], ['A', 1, 2]),
      releasedLock('A', [6, 7], 1),
      acquireRefused('B', [8, 9]),
      releasedLock('A', [10, 11], 1),
      acquired('B', [12, 13], 2),
    ],
  ],
  [
    'an unknown re-entry may need one release more',
    counting,
    [
      acquired('A', [0, 1], 1),
      acquireUnanswered('A', 2),
      releasedLock('A', [3, 4], 1),
      acquireRefused('B', [5, 6]),
      releasedLock('A', [7, 8], 1),
      acquired('B', [9, 10], 2),
    ],
  ],
  [
    'an unknown re-entry may be released without a recorded call',
    counting,
    [
      acquired('A', [0, 1], 1),
      acquireUnanswered('A', 2),
      releasedLock('A', [3, 4], 1),
      acquireRefused('B', [5, 6]),
      acquired('B', [7, 8], 2),
    ],
  ],
];

const readers: readonly HistoryCase[] = [
  [
    'concurrent readers, then a writer',
    rw,
    [
      acquired('A', [0, 1], 1, read),
      acquired('B', [2, 3], 2, read),
      holdersRead([4, 5], ['A', 1], ['B', 2]),
      releasedLock('A', [6, 7], 1),
      releasedLock('B', [8, 9], 2),
      acquired('C', [10, 11], 3),
    ],
  ],
  [
    'a writer is refused while a reader holds',
    rw,
    [acquired('A', [0, 1], 1, read), acquireRefused('B', [2, 3], 'held', { mode: 'w' })],
  ],
  [
    'a fair lock refuses a read while a writer waits',
    rw,
    [
      acquired('A', [0, 1], 1, read),
      acquired('W', [2, 20], 2),
      acquireRefused('B', [3, 4], 'held', read),
      releasedLock('A', [5, 6], 1),
    ],
  ],
  [
    'shared read tokens exceed those of writes',
    shared,
    [
      acquired('W', [0, 1], 5),
      releasedLock('W', [2, 3], 5),
      acquired('A', [4, 5], 6, read),
      acquired('B', [6, 7], 6, read),
      releasedLock('A', [8, 9], 6),
      releasedLock('B', [8, 9], 6),
      acquired('W', [10, 11], 7),
    ],
  ],
  [
    'a reader that got no answer to its acquire has the token of another',
    shared,
    [
      acquired('A', [0, 1], 6, read),
      acquireUnanswered('B', 0, read),
      holdersRead([2, 3], ['A', 6], ['B', 6]),
      guardedWrite('B', [4, 5], 6),
      releasedLock('B', [6, 7], 6),
    ],
  ],
  [
    'shared read tokens need not increase',
    shared,
    [
      acquired('W', [0, 1], 5),
      releasedLock('W', [2, 3], 5),
      acquired('A', [4, 5], 9, read),
      acquired('B', [6, 7], 7, read),
    ],
  ],
];

const semaphores: readonly HistoryCase[] = [
  [
    'all permits held, a request refused, then granted after a release',
    three,
    [
      acquired('A', [0, 1], 1, { permits: 2 }),
      acquired('B', [2, 3], 2),
      acquireRefused('C', [4, 5]),
      releasedLock('A', [6, 7], 1, 1),
      acquired('C', [8, 9], 3),
    ],
  ],
  [
    'a read counts permits',
    three,
    [acquired('A', [0, 1], 1, { permits: 3 }), releasedLock('A', [2, 3], 1, 2), holdersRead([4, 5], ['A', 1, 1])],
  ],
  [
    'a fair semaphore refuses a small request behind a large one',
    three,
    [
      acquired('A', [0, 1], 1, { permits: 2 }),
      acquired('B', [2, 20], 2, { permits: 2 }),
      acquireRefused('C', [3, 4]),
      releasedLock('A', [5, 6], 1),
    ],
  ],
  [
    'several unknown requests explain one refusal',
    three,
    [acquireUnanswered('A', 0), acquireUnanswered('B', 0), acquireUnanswered('C', 0), acquireRefused('D', [5, 6])],
  ],
  [
    'more permits than are held are not released',
    three,
    [
      acquired('A', [0, 1], 1),
      {
        kind: 'call',
        during: [2, 3],
        call: { f: 'release', name: 'l', client: 'A', token: 1, permits: 2 },
        result: { released: false },
      },
      holdersRead([4, 5], ['A', 1, 1]),
    ],
  ],
];

const global: readonly HistoryCase[] = [
  [
    'one token space for two locks',
    { ...endlessHolds, tokens: 'global' },
    [
      acquired('A', [0, 1], 1),
      acquired('B', [2, 3], 2, { name: 'm' }),
      releasedLock('A', [4, 5], 1),
      acquired('A', [6, 7], 3),
    ],
  ],
  [
    'grants at the same time, tokens either way',
    { ...endlessHolds, tokens: 'global' },
    [acquired('A', [0, 5], 2), acquired('B', [1, 6], 1, { name: 'm' })],
  ],
  ['a token counter per lock', endlessHolds, [acquired('A', [0, 1], 5), acquired('B', [2, 3], 1, { name: 'm' })]],
];

describe('a valid history of another kind of lock is accepted', () => {
  it.each([...reentries, ...readers, ...semaphores, ...global])('%s', (_, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.passed, describeVerdict(verdict)).toBe(true);
  });
});
