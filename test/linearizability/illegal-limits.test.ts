import { describe, expect, it } from 'vitest';
import {
  acquired,
  acquireRefused,
  type Event,
  endlessHolds,
  historyText,
  limitChanged,
  releasedLock,
  wrongLimit,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite, type Rule } from './index.ts';

type InvalidCase = readonly [claim: string, rule: Rule, meta: Partial<MetaToWrite>, events: readonly Event[]];

const changing = { ...endlessHolds, default: { kind: 'semaphore', permits: 2 } } as const;
const two = { permits: 1, limit: 2 };
const three = { permits: 1, limit: 3 };

const limits: readonly InvalidCase[] = [
  [
    'more permits than the changed limit',
    'grant',
    changing,
    [acquired('A', [0, 1], 1, two), limitChanged('C', [2, 3], 1), acquired('B', [4, 5], 2, { permits: 1, limit: 1 })],
  ],
  [
    'permits refused although the raised limit has room',
    'refusal',
    changing,
    [
      acquired('A', [0, 1], 1, two),
      acquired('B', [2, 3], 2, two),
      limitChanged('C', [4, 5], 3),
      acquireRefused('D', [6, 7], 'held', three),
    ],
  ],
  [
    'a later request with the former limit is granted',
    'grant',
    changing,
    [limitChanged('C', [0, 1], 3), acquired('A', [2, 3], 1, two)],
  ],
  [
    'a limit is reported that was never set',
    'semaphore-limit',
    changing,
    [acquired('A', [0, 1], 1, two), wrongLimit('B', [2, 3], 4, three)],
  ],
  [
    'the former limit is reported after the change',
    'semaphore-limit',
    changing,
    [acquired('A', [0, 1], 1, two), limitChanged('C', [2, 3], 3), wrongLimit('B', [4, 5], 2, three)],
  ],
  [
    'a change that an idle semaphore forgot',
    'semaphore-limit',
    changing,
    [
      limitChanged('C', [0, 1], 3),
      acquired('A', [2, 3], 1, three),
      releasedLock('A', [4, 5], 1),
      wrongLimit('B', [6, 7], 2, three),
    ],
  ],
];

describe('an invalid history of changed limits is rejected because of the violated rule', () => {
  it.each([...limits])('%s: %s', (_, rule, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.verdict, describeVerdict(verdict)).toBe('violation');
    expect(verdict.violations[0]?.rule, describeVerdict(verdict)).toBe(rule);
  });
});
