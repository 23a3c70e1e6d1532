import { describe, expect, it } from 'vitest';
import {
  acquired,
  acquireRefused,
  acquireUnanswered,
  closed,
  type Event,
  endlessHolds,
  expired,
  failed,
  forceReleased,
  guardedWrite,
  historyText,
  holdersRead,
  keptAlive,
  opened,
  releasedLock,
  releaseRefused,
  staleHoldersRead,
  validated,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite } from './index.ts';

type HistoryCase = readonly [claim: string, meta: Partial<MetaToWrite>, events: readonly Event[]];

const mutexes: readonly HistoryCase[] = [
  ['an empty history', endlessHolds, []],
  [
    'one hold after another',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), acquired('B', [4, 5], 2)],
  ],
  [
    'a grant that overlaps the release before it',
    endlessHolds,
    [acquired('A', [0, 1], 1), acquired('B', [2, 9], 2), releasedLock('A', [3, 10], 1)],
  ],
  [
    'tokens with gaps',
    endlessHolds,
    [acquired('A', [0, 1], 7), releasedLock('A', [2, 3], 7), acquired('B', [4, 5], 1_000)],
  ],
  ['a refusal while the lock is held', endlessHolds, [acquired('A', [0, 1], 1), acquireRefused('B', [2, 3])]],
  [
    'a refusal that only the middle of the call explains',
    endlessHolds,
    [acquireRefused('B', [0, 9]), acquired('A', [1, 2], 1), releasedLock('A', [3, 4], 1)],
  ],
  [
    'a refusal that overlaps the release',
    endlessHolds,
    [acquired('A', [0, 3], 1), releasedLock('A', [4, 9], 1), acquireRefused('B', [5, 8])],
  ],
  [
    'a timeout implies nothing about the lock',
    endlessHolds,
    [
      acquireRefused('A', [0, 9], 'timeout'),
      acquireRefused('B', [0, 9], 'cancelled'),
      acquireRefused('C', [0, 1], 'limit'),
    ],
  ],
  [
    'an unknown release that took effect',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2], 1), acquired('B', [4, 5], 2)],
  ],
  [
    'an unknown release that takes effect late',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2], 1), holdersRead([3, 4], ['A', 1]), acquired('B', [5, 6], 2)],
  ],
  [
    'an unknown release that never took effect',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2], 1), holdersRead([3, 4], ['A', 1])],
  ],
  [
    'an unknown acquire that explains a refusal',
    endlessHolds,
    [acquireUnanswered('A', 0), acquireRefused('B', [1, 2]), acquired('C', [3, 4], 1)],
  ],
  [
    'an unknown acquire that is seen in a read',
    endlessHolds,
    [acquireUnanswered('A', 0), holdersRead([1, 2], ['A', 4]), holdersRead([3, 4])],
  ],
  [
    'an unknown acquire whose token its client learned',
    endlessHolds,
    [acquireUnanswered('A', 0), releasedLock('A', [5, 6], 4), acquired('B', [7, 8], 5)],
  ],
  [
    'an unknown acquire that never happened',
    endlessHolds,
    [acquireUnanswered('A', 0), holdersRead([1, 2]), acquired('B', [3, 4], 1)],
  ],
  [
    'a failed acquire leaves no trace',
    endlessHolds,
    [failed([0, 1], { f: 'acquire', name: 'l', client: 'A' }), acquired('B', [2, 3], 1)],
  ],
  [
    'reads of every state',
    endlessHolds,
    [
      holdersRead([0, 1]),
      acquired('A', [2, 3], 1),
      holdersRead([4, 5], ['A', 1]),
      releasedLock('A', [6, 7], 1),
      holdersRead([8, 9]),
    ],
  ],
  [
    'a read that overlaps the grant, either way',
    endlessHolds,
    [acquired('A', [0, 9], 1), holdersRead([1, 2]), holdersRead([3, 4], ['A', 1])],
  ],
  [
    'a stale read of an earlier holder',
    endlessHolds,
    [
      acquired('A', [0, 1], 1),
      releasedLock('A', [2, 3], 1),
      acquired('B', [4, 5], 2),
      staleHoldersRead([6, 7], ['A', 1]),
    ],
  ],
  [
    'a second release is refused',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), releaseRefused('A', [4, 5], 1)],
  ],
  [
    'validation of a current and of a released hold',
    endlessHolds,
    [
      acquired('A', [0, 1], 1),
      validated('A', [2, 3], [1, true]),
      releasedLock('A', [4, 5], 1),
      validated('A', [6, 7], [1, false]),
    ],
  ],
  [
    'a forced release frees the lock',
    endlessHolds,
    [acquired('A', [0, 1], 1), forceReleased([2, 3]), acquired('B', [4, 5], 2), releaseRefused('A', [6, 7], 1)],
  ],
  [
    'an unknown forced release may free the lock',
    endlessHolds,
    [acquired('A', [0, 1], 1), forceReleased([2]), acquired('B', [4, 5], 2)],
  ],
  [
    'all calls at the same instant',
    endlessHolds,
    [acquired('A', [5, 5], 1), releasedLock('A', [5, 5], 1), acquired('B', [5, 5], 2), holdersRead([5, 5])],
  ],
  [
    'guarded writes by rising tokens',
    endlessHolds,
    [
      acquired('A', [0, 1], 1),
      guardedWrite('A', [2, 3], 1),
      releasedLock('A', [4, 5], 1),
      acquired('B', [6, 7], 2),
      guardedWrite('B', [8, 9], 2),
      guardedWrite('A', [10, 11], 1, false),
    ],
  ],
  [
    'a guarded write by a client that got no answer to its acquire',
    endlessHolds,
    [acquireUnanswered('A', 0), guardedWrite('A', [2, 3], 9)],
  ],
];

const sessions: readonly HistoryCase[] = [
  [
    'a hold ends with its session after the TTL',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), acquired('B', [1_000, 1_500], 2)],
  ],
  [
    'the slack for clocks is allowed',
    { ttl_slack_ms: 100 },
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), expired('A', 910), acquired('B', [905, 950], 2)],
  ],
  [
    'a longer TTL of one session',
    {},
    [
      opened('A', [0, 1], 5_000),
      acquired('A', [2, 3], 1),
      holdersRead([4_990, 4_999], ['A', 1]),
      acquired('B', [4_999, 5_001], 2),
    ],
  ],
  [
    'a heartbeat that is not answered renews nothing',
    {},
    [
      opened('A', [0, 1]),
      acquired('A', [2, 3], 1),
      { kind: 'call', during: [900], call: { f: 'keepalive', client: 'A' }, result: {} },
      acquired('B', [1_100, 1_200], 2),
    ],
  ],
  [
    'a closed session frees its locks at once',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), closed('A', [4, 5]), acquired('B', [6, 7], 2)],
  ],
  [
    'a close with an unknown result may free the locks',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), closed('A', [4]), acquired('B', [6, 7], 2)],
  ],
  [
    'a dead session is refused everything',
    {},
    [
      opened('A', [0, 1]),
      acquired('A', [2, 3], 1),
      expired('A', 1_100),
      acquireRefused('A', [1_200, 1_201], 'session'),
      releaseRefused('A', [1_300, 1_301], 1, 'session'),
    ],
  ],
  [
    'a renewed session keeps its lock',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), keptAlive('A', [800, 801]), holdersRead([1_700, 1_701], ['A', 1])],
  ],
  [
    'where sessions are not strict, a hold may end at any moment',
    { sessions: 'any' },
    [acquired('A', [0, 1], 1), acquired('B', [2, 3], 2)],
  ],
];

describe('a valid history of a mutex is accepted', () => {
  it.each([...mutexes, ...sessions])('%s', (_, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.passed, describeVerdict(verdict)).toBe(true);
  });
});
