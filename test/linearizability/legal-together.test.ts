import { describe, expect, it } from 'vitest';
import {
  acquireAllUnanswered,
  acquired,
  acquiredAll,
  acquireRefused,
  acquireUnanswered,
  deadlocked,
  downgraded,
  type Event,
  endlessHolds,
  guardedWrite,
  historyText,
  holdersRead,
  limitChanged,
  read,
  releasedLock,
  releasedNamed,
  rw,
  upgradeable,
  upgraded,
  upgradeRefused,
  upgradeUnanswered,
  wrongLimit,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite } from './index.ts';

type ValidCase = readonly [claim: string, meta: Partial<MetaToWrite>, events: readonly Event[]];

const pair = [{ name: 'l' }, { name: 'm' }];
const one = { ...endlessHolds, tokens: 'global' } as const;
const changing = { ...endlessHolds, default: { kind: 'semaphore', permits: 2 } } as const;
const two = { permits: 1, limit: 2 };
const three = { permits: 1, limit: 3 };
const ann = { owner: 'ann' };
const again = { owner: 'ann', reenters: true };
const atM = { name: 'm' };

const valid: readonly ValidCase[] = [
  [
    'an upgradeable read beside reads, a write under a new token once they have left',
    rw,
    [
      acquired('A', [0, 1], 1, upgradeable),
      acquired('B', [2, 3], 2, read),
      upgradeRefused('A', [4, 5], 1),
      upgraded('A', [6, 9], [1, 3]),
      releasedLock('B', [7, 8], 2),
      guardedWrite('A', [10, 11], 3),
      releasedLock('A', [12, 13], 3),
    ],
  ],
  [
    'a downgrade keeps the token and lets readers in',
    rw,
    [
      acquired('A', [0, 1], 1),
      downgraded('A', [2, 3], 1, 'u'),
      acquired('B', [4, 5], 2, read),
      acquireRefused('C', [6, 7], 'held', upgradeable),
      downgraded('A', [8, 9], 1, 'r'),
      acquired('C', [10, 11], 3, upgradeable),
      releasedLock('A', [12, 13], 1),
    ],
  ],
  [
    'an upgrade that nobody heard of is carried out late',
    rw,
    [
      acquired('A', [0, 1], 1, upgradeable),
      upgradeUnanswered('A', 2, 1),
      acquired('B', [3, 4], 2, read),
      releasedLock('B', [5, 6], 2),
      acquireRefused('C', [7, 8], 'held', read),
    ],
  ],
  [
    'a read shows the token of an upgrade that nobody heard of',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgradeUnanswered('A', 2, 1), holdersRead([3, 4], ['A', 2])],
  ],
  [
    'a read is refused while an upgrade waits',
    rw,
    [
      acquired('A', [0, 1], 1, upgradeable),
      acquired('B', [2, 3], 2, read),
      upgraded('A', [4, 9], [1, 3]),
      acquireRefused('C', [5, 6], 'held', read),
      releasedLock('B', [7, 8], 2),
    ],
  ],
  [
    'several at once, their tokens one after the other',
    one,
    [
      acquiredAll('A', [0, 1], 1, pair),
      holdersRead([2, 3], ['A', 1]),
      releasedNamed([4, 5], { name: 'm', client: 'A', token: 2 }),
    ],
  ],
  [
    'a lock that nobody holds is refused to whom a request for several is ahead of',
    one,
    [
      acquired('A', [0, 1], 1, atM),
      acquiredAll('B', [2, 9], 2, pair),
      acquireRefused('C', [3, 4]),
      releasedNamed([5, 6], { name: 'm', client: 'A', token: 1 }),
    ],
  ],
  [
    'a read shows one lock of a request that nobody heard of, another read the other',
    one,
    [acquireAllUnanswered('A', 0, pair), holdersRead([1, 2], ['A', 1]), acquireRefused('B', [3, 4], 'held', atM)],
  ],
  [
    'an owner enters its hold once more, under the same token, and leaves it twice',
    endlessHolds,
    [
      acquired('A', [0, 1], 1, again),
      acquired('A', [2, 3], 1, again),
      releasedLock('A', [4, 5], 1),
      acquireRefused('B', [6, 7]),
      releasedLock('A', [8, 9], 1),
      acquired('B', [10, 11], 2),
    ],
  ],
  [
    'an owner is refused what it holds itself',
    endlessHolds,
    [
      acquired('A', [0, 1], 1, ann),
      deadlocked('A', [2, 3], [{ owner: 'ann', lock: 'l' }], ann),
      releasedLock('A', [4, 5], 1),
    ],
  ],
  [
    'two owners, each waiting for what the other holds',
    one,
    [
      acquired('A', [0, 1], 1, ann),
      acquired('B', [2, 3], 2, { owner: 'bob', name: 'm' }),
      acquireUnanswered('A', 4, { ...ann, name: 'm' }),
      deadlocked(
        'B',
        [5, 6],
        [
          { owner: 'bob', lock: 'l' },
          { owner: 'ann', lock: 'm' },
        ],
        { owner: 'bob' },
      ),
    ],
  ],
  [
    'another limit, and who believes in the former one is told',
    changing,
    [
      acquired('A', [0, 1], 1, two),
      acquired('B', [2, 3], 2, two),
      limitChanged('C', [4, 5], 3),
      wrongLimit('D', [6, 7], 3, two),
      acquired('D', [8, 9], 3, three),
      acquireRefused('E', [10, 11], 'held', three),
    ],
  ],
  [
    'holders keep what they have above a lower limit, and nobody else gets in',
    changing,
    [
      acquired('A', [0, 1], 1, two),
      acquired('B', [2, 3], 2, two),
      limitChanged('C', [4, 5], 1),
      releasedLock('A', [6, 7], 1),
      acquireRefused('D', [8, 9], 'held', { permits: 1, limit: 1 }),
      releasedLock('B', [10, 11], 2),
      acquired('D', [12, 13], 3, { permits: 1, limit: 1 }),
    ],
  ],
  [
    'whoever waited when the limit was changed is granted under the new one',
    changing,
    [
      acquired('A', [0, 1], 1, { permits: 2, limit: 2 }),
      acquired('B', [2, 9], 2, two),
      limitChanged('C', [4, 5], 3),
      releasedLock('B', [10, 11], 2),
    ],
  ],
];

describe('a valid history of conversions, several locks, owners and limits is accepted', () => {
  it.each(valid)('%s', (_, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.passed, describeVerdict(verdict)).toBe(true);
  });
});
