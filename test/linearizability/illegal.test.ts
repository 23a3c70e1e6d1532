import { describe, expect, it } from 'vitest';
import {
  acquired,
  acquireRefused,
  acquireUnanswered,
  barging,
  counting,
  type Event,
  endlessHolds,
  failed,
  forceReleased,
  global,
  historyText,
  holdersRead,
  idempotent,
  read,
  releasedLock,
  releaseRefused,
  rw,
  shared,
  staleHoldersRead,
  three,
  validated,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite, type Rule } from './index.ts';

type HistoryCase = readonly [claim: string, rule: Rule, meta: Partial<MetaToWrite>, events: readonly Event[]];

const tokens: readonly HistoryCase[] = [
  [
    'a token granted twice',
    'token-reuse',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), acquired('B', [4, 5], 1)],
  ],
  [
    'a token granted twice to one client that may not re-enter',
    'token-reuse',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), acquired('A', [4, 5], 1)],
  ],
  [
    'a token below an earlier one',
    'token-backwards',
    endlessHolds,
    [acquired('A', [0, 1], 5), releasedLock('A', [2, 3], 5), acquired('B', [4, 5], 4)],
  ],
  [
    'a token of one lock reused for another',
    'token-reuse',
    global,
    [acquired('A', [0, 1], 1), acquired('B', [2, 3], 1, { name: 'm' })],
  ],
  [
    'a token of one lock below that of another',
    'token-backwards',
    global,
    [acquired('A', [0, 1], 5), acquired('B', [2, 3], 4, { name: 'm' })],
  ],
  [
    'a write token below a shared read token',
    'token-backwards',
    shared,
    [acquired('A', [0, 1], 5, read), releasedLock('A', [2, 3], 5), acquired('W', [4, 5], 4)],
  ],
  [
    'a shared read token below an earlier write',
    'token-backwards',
    shared,
    [acquired('W', [0, 1], 5), releasedLock('W', [2, 3], 5), acquired('A', [4, 5], 4, read)],
  ],
  [
    'unique read tokens that decrease',
    'token-backwards',
    rw,
    [acquired('A', [0, 1], 5, read), acquired('B', [2, 3], 4, read)],
  ],
  [
    'a token below that of a hold that only a read showed',
    'grant',
    endlessHolds,
    [acquireUnanswered('A', 0), holdersRead([1, 2], ['A', 9]), acquired('B', [3, 4], 8)],
  ],
  [
    'a token below one that a read showed first, while both requests are open',
    'grant',
    endlessHolds,
    [
      acquired('B', [0, 10], 2),
      holdersRead([2, 3], ['B', 2]),
      acquired('A', [4, 9], 1),
      releasedLock('A', [9.5, 9.6], 1),
    ],
  ],
];

const exclusion: readonly HistoryCase[] = [
  [
    'two holders at a time',
    'two-holders',
    endlessHolds,
    [acquired('A', [0, 1], 1), acquired('B', [2, 3], 2), releasedLock('A', [4, 5], 1)],
  ],
  [
    'two holders without any release',
    'two-holders',
    endlessHolds,
    [acquired('A', [0, 1], 1), acquired('B', [2, 3], 2)],
  ],
  [
    'a grant that completes before the release starts',
    'two-holders',
    endlessHolds,
    [acquired('A', [0, 1], 1), acquired('B', [2, 3], 2), releasedLock('A', [3.5, 4], 1)],
  ],
  [
    'a read that shows the former holder after the next grant',
    'read',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 9], 1), acquired('B', [2, 3], 2), holdersRead([4, 5], ['A', 1])],
  ],
  [
    'a hold that vanished under a failed release',
    'two-holders',
    endlessHolds,
    [
      acquired('A', [0, 1], 1),
      failed([2, 3], { f: 'release', name: 'l', client: 'A', token: 1 }),
      acquired('B', [4, 5], 2),
    ],
  ],
  ['a writer despite a reader', 'two-holders', rw, [acquired('A', [0, 1], 1, read), acquired('W', [2, 3], 2)]],
  ['a reader despite a writer', 'two-holders', rw, [acquired('W', [0, 1], 1), acquired('A', [2, 3], 2, read)]],
  ['two writers', 'two-holders', rw, [acquired('V', [0, 1], 1), acquired('W', [2, 3], 2)]],
  [
    'more permits than the limit',
    'too-many-permits',
    three,
    [acquired('A', [0, 1], 1, { permits: 2 }), acquired('B', [2, 3], 2, { permits: 2 })],
  ],
  [
    'more permits than the limit in one grant',
    'grant',
    three,
    [acquired('A', [0, 1], 1, { permits: 4 }), releasedLock('A', [1, 2], 1)],
  ],
  [
    'permits that a partial release did not free',
    'grant',
    three,
    [
      acquired('A', [0, 1], 1, { permits: 3 }),
      releasedLock('A', [2, 3], 1, 1),
      acquired('B', [4, 5], 2, { permits: 2 }),
    ],
  ],
  [
    'an unknown release can have freed it only once',
    'grant',
    counting,
    [acquired('A', [0, 1], 1), acquired('A', [2, 3], 1), releasedLock('A', [4], 1), acquired('B', [5, 6], 2)],
  ],
  [
    'one unknown forced release frees it once',
    'grant',
    endlessHolds,
    [acquired('A', [0, 1], 1), forceReleased([0]), acquired('B', [2, 3], 2), acquired('C', [4, 5], 3)],
  ],
  [
    'a forced release before the grant frees nothing after it',
    'two-holders',
    endlessHolds,
    [forceReleased([0, 1]), acquired('A', [2, 3], 1), acquired('B', [4, 5], 2)],
  ],
  [
    'one release of a hold entered twice',
    'grant',
    counting,
    [acquired('A', [0, 1], 1), acquired('A', [2, 3], 1), releasedLock('A', [4, 5], 1), acquired('B', [6, 7], 2)],
  ],
  [
    'more re-entries than allowed',
    'grant',
    counting,
    [acquired('A', [0, 1], 1), acquired('A', [2, 3], 1), acquired('A', [4, 5], 1)],
  ],
  ['a re-entry with a new token', 'two-holders', idempotent, [acquired('A', [0, 1], 1), acquired('A', [2, 3], 2)]],
];

const answers: readonly HistoryCase[] = [
  ['a refusal although the lock was never held', 'refusal', endlessHolds, [acquireRefused('A', [0, 1])]],
  [
    'a refusal after the release',
    'refusal',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), acquireRefused('B', [4, 5])],
  ],
  [
    'a refusal because of a request that timed out',
    'refusal',
    endlessHolds,
    [acquireRefused('A', [0, 1], 'timeout'), acquireRefused('B', [2, 3])],
  ],
  [
    'one unknown request cannot explain two separate refusals',
    'refusal',
    endlessHolds,
    [
      acquireUnanswered('A', 0),
      acquireRefused('B', [1, 2]),
      acquired('C', [3, 4], 1),
      releasedLock('C', [5, 6], 1),
      acquireRefused('D', [7, 8]),
    ],
  ],
  [
    'the holder is refused a permitted re-entry',
    'refusal',
    idempotent,
    [acquired('A', [0, 1], 1), acquireRefused('A', [2, 3])],
  ],
  [
    'a read refused with only readers and no waiter',
    'refusal',
    rw,
    [acquired('A', [0, 1], 1, read), acquireRefused('B', [2, 3], 'held', read)],
  ],
  [
    'a barging lock refuses a read because a writer waits',
    'refusal',
    barging,
    [
      acquired('A', [0, 1], 1, read),
      acquired('W', [2, 20], 2),
      acquireRefused('B', [3, 4], 'held', read),
      releasedLock('A', [5, 6], 1),
    ],
  ],
  [
    'available permits are refused',
    'refusal',
    three,
    [acquired('A', [0, 1], 1), acquireRefused('B', [2, 3], 'held', { permits: 2 })],
  ],
  [
    'released by another client',
    'foreign-release',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('B', [2, 3], 1)],
  ],
  [
    'released with a token that was never granted',
    'phantom-holder',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 2)],
  ],
  [
    'released twice',
    'release',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), releasedLock('A', [4, 5], 1)],
  ],
  [
    'a release refused although it was held',
    'release',
    endlessHolds,
    [acquired('A', [0, 1], 1), releaseRefused('A', [2, 3], 1)],
  ],
  [
    'more permits released than held',
    'release',
    three,
    [acquired('A', [0, 1], 1, { permits: 2 }), releasedLock('A', [2, 3], 1, 3)],
  ],
  [
    'validated as held after the release',
    'validate',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), validated('A', [4, 5], [1, true])],
  ],
  [
    'validated as not held before any release',
    'validate',
    endlessHolds,
    [acquired('A', [0, 1], 1), validated('A', [2, 3], [1, false])],
  ],
  [
    'a stale answer to a linearizable read',
    'read',
    endlessHolds,
    [acquired('A', [0, 1], 1), releasedLock('A', [2, 3], 1), holdersRead([4, 5], ['A', 1])],
  ],
  ['a read that misses the holder', 'read', endlessHolds, [acquired('A', [0, 1], 1), holdersRead([2, 3])]],
  [
    'reads that go back in time',
    'read',
    endlessHolds,
    [acquired('A', [0, 9], 1), holdersRead([1, 2], ['A', 1]), holdersRead([3, 4])],
  ],
  ['a read that shows a holder without a grant', 'phantom-holder', endlessHolds, [holdersRead([0, 1], ['A', 1])]],
  [
    'a stale read that shows a hold that never existed',
    'phantom-holder',
    endlessHolds,
    [acquired('A', [0, 1], 1), staleHoldersRead([2, 3], ['B', 2])],
  ],
  [
    'a read that shows the wrong client',
    'read',
    endlessHolds,
    [acquired('A', [0, 1], 1), holdersRead([2, 3], ['B', 1])],
  ],
  [
    'a read that shows a request that failed',
    'phantom-holder',
    endlessHolds,
    [failed([0, 1], { f: 'acquire', name: 'l', client: 'A' }), holdersRead([2, 3], ['A', 1])],
  ],
  [
    'a read that shows a request that timed out',
    'phantom-holder',
    endlessHolds,
    [acquireRefused('A', [0, 1], 'timeout'), holdersRead([2, 3], ['A', 1])],
  ],
  [
    'a read of a request that is made later',
    'phantom-holder',
    endlessHolds,
    [holdersRead([0, 1], ['A', 1]), acquireUnanswered('A', 2)],
  ],
  [
    'a read with a count that leaks',
    'read',
    counting,
    [
      acquired('A', [0, 1], 1),
      acquired('A', [2, 3], 1),
      releasedLock('A', [4, 5], 1),
      holdersRead([6, 7], ['A', 1, 2]),
    ],
  ],
  [
    'a read that still counts released permits',
    'read',
    three,
    [acquired('A', [0, 1], 1, { permits: 3 }), releasedLock('A', [2, 3], 1, 2), holdersRead([4, 5], ['A', 1, 3])],
  ],
  [
    'a forced release that did nothing',
    'read',
    endlessHolds,
    [acquired('A', [0, 1], 1), forceReleased([2, 3]), holdersRead([4, 5], ['A', 1])],
  ],
];

const all = [...tokens, ...exclusion, ...answers];

describe('an invalid history is rejected because of the violated rule', () => {
  it.each(all)('%s: %s', (_, rule, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.verdict, describeVerdict(verdict)).toBe('violation');
    expect(verdict.violations[0]?.rule, describeVerdict(verdict)).toBe(rule);
  });

  it('with the operations that show it', () => {
    const verdict = checkHistory(
      historyText(
        [acquired('A', [0, 1], 1), holdersRead([2, 3]), acquired('X', [4, 5], 1, { name: 'm' })],
        endlessHolds,
      ),
    );

    expect(verdict.violations[0]?.window).toEqual([
      'line 2: [0.000..1.000] process 0: acquire l by A -> granted, token 1',
      'line 4: [2.000..3.000] process 1: holder l -> nobody',
    ]);
    expect(verdict.perLock.get('m')?.verdict).toBe('linearizable');
  });
});
