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
    'an upgradeable read alongside a reader, upgraded under a new token after its release',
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
    'an unanswered upgrade takes effect late',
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
    'a read shows the token of an unanswered upgrade',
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
    'several locks at once, with consecutive tokens',
    one,
    [
      acquiredAll('A', [0, 1], 1, pair),
      holdersRead([2, 3], ['A', 1]),
      releasedNamed([4, 5], { name: 'm', client: 'A', token: 2 }),
    ],
  ],
  [
    'a free lock is refused while a request for several locks waits for it',
    one,
    [
      acquired('A', [0, 1], 1, atM),
      acquiredAll('B', [2, 9], 2, pair),
      acquireRefused('C', [3, 4]),
      releasedNamed([5, 6], { name: 'm', client: 'A', token: 1 }),
    ],
  ],
  [
    'one lock of an unanswered request goes to another client, and a refusal then shows the other',
    one,
    [acquireAllUnanswered('A', 0, pair), acquired('B', [1, 2], 3), acquireRefused('C', [3, 4], 'held', atM)],
  ],
  [
    'a read shows one lock of an unanswered request, and a refusal shows the other',
    one,
    [acquireAllUnanswered('A', 0, pair), holdersRead([1, 2], ['A', 1]), acquireRefused('B', [3, 4], 'held', atM)],
  ],
  [
    'an owner re-enters its hold under the same token, and releases it twice',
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
    'an owner that requests its own lock gets a deadlock error',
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
    'after a limit change, a request with the former limit is refused',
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
    'holders keep their permits above a lowered limit, and new requests are refused',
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
    'a request that waited during a limit change is granted under the new limit',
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
