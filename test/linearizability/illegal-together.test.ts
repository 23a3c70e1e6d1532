import { describe, expect, it } from 'vitest';
import {
  acquireAllRefused,
  acquireAllUnanswered,
  acquired,
  acquiredAll,
  acquireRefused,
  acquireUnanswered,
  closed,
  deadlocked,
  downgraded,
  type Event,
  endlessHolds,
  historyText,
  holdersRead,
  opened,
  read,
  releasedLock,
  releasedNamed,
  releaseRefused,
  rw,
  upgradeable,
  upgraded,
  upgradeRefused,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite, type Rule } from './index.ts';

type InvalidCase = readonly [claim: string, rule: Rule, meta: Partial<MetaToWrite>, events: readonly Event[]];

const pair = [{ name: 'l' }, { name: 'm' }];
const one = { ...endlessHolds, tokens: 'global' } as const;
const ann = { owner: 'ann' };
const again = { owner: 'ann', reenters: true };
const atM = { name: 'm' };

const conversions: readonly InvalidCase[] = [
  [
    'two upgradeable reads',
    'two-holders',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), acquired('B', [2, 3], 2, upgradeable)],
  ],
  [
    'two upgrades of one hold',
    'two-holders',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgraded('A', [2, 5], [1, 2]), upgraded('A', [3, 6], [1, 3])],
  ],
  [
    'an upgrade while another client reads',
    'two-holders',
    rw,
    [
      acquired('A', [0, 1], 1, upgradeable),
      acquired('B', [2, 3], 2, read),
      upgraded('A', [4, 5], [1, 3]),
      releasedLock('B', [6, 7], 2),
    ],
  ],
  [
    'an upgrade that keeps its token',
    'token-reuse',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgraded('A', [2, 3], [1, 1])],
  ],
  [
    'an upgrade under a lower token',
    'token-backwards',
    rw,
    [acquired('A', [0, 1], 5, upgradeable), upgraded('A', [2, 3], [5, 4])],
  ],
  ['an upgrade of a plain read', 'conversion', rw, [acquired('A', [0, 1], 1, read), upgraded('A', [2, 3], [1, 2])]],
  [
    'an upgrade of a released hold',
    'conversion',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), releasedLock('A', [2, 3], 1), upgraded('A', [4, 5], [1, 2])],
  ],
  [
    'an upgrade refused although there is no other reader',
    'conversion',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgradeRefused('A', [2, 3], 1)],
  ],
  [
    'an upgrade of a current hold refused as not held',
    'conversion',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgradeRefused('A', [2, 3], 1, 'gone')],
  ],
  [
    'the old token is still held after an upgrade',
    'read',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgraded('A', [2, 3], [1, 2]), holdersRead([4, 5], ['A', 1])],
  ],
  [
    'a release with the old token after an upgrade',
    'release',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgraded('A', [2, 3], [1, 2]), releasedLock('A', [4, 5], 1)],
  ],
  [
    'a release with the new token refused after an upgrade',
    'release',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgraded('A', [2, 3], [1, 2]), releaseRefused('A', [4, 5], 2)],
  ],
  [
    'a reader granted during an upgraded write',
    'two-holders',
    rw,
    [acquired('A', [0, 1], 1, upgradeable), upgraded('A', [2, 3], [1, 2]), acquired('B', [4, 5], 3, read)],
  ],
  [
    'a downgrade that changes nothing: a reader is refused',
    'refusal',
    rw,
    [acquired('A', [0, 1], 1), downgraded('A', [2, 3], 1, 'r'), acquireRefused('B', [4, 5], 'held', read)],
  ],
  [
    'a downgrade that frees the lock: a writer is granted',
    'two-holders',
    rw,
    [acquired('A', [0, 1], 1), downgraded('A', [2, 3], 1, 'r'), acquired('B', [4, 5], 2)],
  ],
  [
    'a second upgradeable read after a downgrade to one',
    'two-holders',
    rw,
    [acquired('A', [0, 1], 1), downgraded('A', [2, 3], 1, 'u'), acquired('B', [4, 5], 2, upgradeable)],
  ],
  ['a downgrade of a read', 'conversion', rw, [acquired('A', [0, 1], 1, read), downgraded('A', [2, 3], 1, 'u')]],
];

const together: readonly InvalidCase[] = [
  [
    'several locks granted although one of them is held',
    'two-holders',
    one,
    [acquired('A', [0, 1], 1, atM), acquiredAll('B', [2, 3], 2, pair)],
  ],
  [
    'one of several locks granted before the other is free',
    'read',
    one,
    [
      acquired('A', [0, 1], 1, atM),
      acquiredAll('B', [2, 9], 2, pair),
      holdersRead([3, 4], ['B', 2]),
      releasedNamed([5, 6], { name: 'm', client: 'A', token: 1 }),
    ],
  ],
  [
    'one lock of a pair is seen held while the other is granted to another client',
    'release',
    one,
    [
      acquireAllUnanswered('A', 0, pair),
      holdersRead([1, 2], ['A', 1]),
      acquired('B', [3, 4], 3, atM),
      holdersRead([5, 6], ['A', 1]),
      releasedNamed([7, 8], { name: 'm', client: 'A', token: 2 }),
    ],
  ],
  [
    'several locks refused although all of them were free',
    'refusal',
    one,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), acquireAllRefused('B', [4, 5], pair)],
  ],
  [
    'several locks refused because of an unrelated lock',
    'refusal',
    one,
    [acquired('A', [0, 1], 1, { name: 'n' }), acquireAllRefused('B', [2, 3], pair)],
  ],
  [
    'the token of a second lock granted again elsewhere',
    'token-reuse',
    one,
    [acquiredAll('A', [0, 1], 1, pair), acquired('B', [2, 3], 2, { name: 'n' })],
  ],
  [
    'a second lock kept when its session has ended',
    'refusal',
    { tokens: 'global' },
    [
      opened('A', [0, 1]),
      acquiredAll('A', [2, 3], 1, pair),
      closed('A', [4, 5]),
      acquireRefused('B', [6, 7], 'held', atM),
    ],
  ],
];

const owners: readonly InvalidCase[] = [
  [
    'a re-entry under a new token',
    'two-holders',
    endlessHolds,
    [acquired('A', [0, 1], 1, again), acquired('A', [2, 3], 2, again)],
  ],
  [
    'a hold that is free although it was entered twice',
    'grant',
    endlessHolds,
    [
      acquired('A', [0, 1], 1, again),
      acquired('A', [2, 3], 1, again),
      releasedLock('A', [4, 5], 1),
      acquired('B', [6, 7], 2),
    ],
  ],
  [
    'a hold that remains after as many releases as acquires',
    'refusal',
    endlessHolds,
    [
      acquired('A', [0, 1], 1, again),
      acquired('A', [2, 3], 1, again),
      releasedLock('A', [4, 5], 1),
      releasedLock('A', [6, 7], 1),
      acquireRefused('B', [8, 9]),
    ],
  ],
  [
    'another owner enters it',
    'token-reuse',
    endlessHolds,
    [acquired('A', [0, 1], 1, again), acquired('A', [2, 3], 1, { owner: 'bob', reenters: true })],
  ],
  [
    'another session of the owner enters it',
    'two-holders',
    endlessHolds,
    [acquired('A', [0, 1], 1, again), acquired('B', [2, 3], 1, again)],
  ],
  [
    'an owner re-enters without asking to',
    'token-reuse',
    endlessHolds,
    [acquired('A', [0, 1], 1, again), acquired('A', [2, 3], 1, ann)],
  ],
  [
    'a deadlock reported to a request without an owner',
    'deadlock',
    endlessHolds,
    [acquired('A', [0, 1], 1), deadlocked('B', [2, 3], [{ owner: null, lock: 'l' }], {})],
  ],
  [
    'a deadlock reported to an owner outside the cycle',
    'deadlock',
    endlessHolds,
    [acquired('A', [0, 1], 1, ann), deadlocked('B', [2, 3], [{ owner: 'ann', lock: 'l' }], { owner: 'bob' })],
  ],
  [
    'a deadlock although the owner holds nothing',
    'deadlock',
    endlessHolds,
    [acquired('A', [0, 1], 1), deadlocked('B', [2, 3], [{ owner: 'bob', lock: 'l' }], { owner: 'bob' })],
  ],
  [
    'a deadlock of two owners, one of which waits for nothing',
    'deadlock',
    one,
    [
      acquired('A', [0, 1], 1, ann),
      acquired('B', [2, 3], 2, { owner: 'bob', name: 'm' }),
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
    'a deadlock of two owners after one has released',
    'deadlock',
    one,
    [
      acquired('A', [0, 1], 1, ann),
      acquired('B', [2, 3], 2, { owner: 'bob', name: 'm' }),
      acquireUnanswered('A', 4, { ...ann, name: 'm' }),
      releasedLock('A', [5, 6], 1),
      deadlocked(
        'B',
        [7, 8],
        [
          { owner: 'bob', lock: 'l' },
          { owner: 'ann', lock: 'm' },
        ],
        { owner: 'bob' },
      ),
    ],
  ],
];

describe('an invalid history of conversions, several locks and owners is rejected because of the violated rule', () => {
  it.each([...conversions, ...together, ...owners])('%s: %s', (_, rule, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.verdict, describeVerdict(verdict)).toBe('violation');
    expect(verdict.violations[0]?.rule, describeVerdict(verdict)).toBe(rule);
  });
});
