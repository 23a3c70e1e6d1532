import { describe, expect, it } from 'vitest';
import {
  acquired,
  acquireRefused,
  closed,
  type Event,
  endlessHolds,
  expired,
  guardedWrite,
  historyText,
  holdersRead,
  keepaliveRefused,
  keptAlive,
  opened,
  releasedLock,
  rw,
} from './events.ts';
import { checkHistory, describeVerdict, type MetaToWrite, type Rule } from './index.ts';

type HistoryCase = readonly [claim: string, rule: Rule, meta: Partial<MetaToWrite>, events: readonly Event[]];

const sessions: readonly HistoryCase[] = [
  [
    'a hold lost before the TTL is over',
    'grant',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), acquired('B', [500, 501], 2)],
  ],
  [
    'a hold lost although a heartbeat was acknowledged',
    'grant',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), keptAlive('A', [800, 801]), acquired('B', [1_500, 1_501], 2)],
  ],
  ['a session reported expired before the TTL is over', 'early-expiry', {}, [opened('A', [0, 1]), expired('A', 999)]],
  [
    'a session refused before the TTL is over',
    'early-expiry',
    {},
    [opened('A', [0, 1]), acquireRefused('A', [2, 3], 'session')],
  ],
  [
    'a heartbeat refused before the TTL is over',
    'early-expiry',
    {},
    [opened('A', [0, 1]), keepaliveRefused('A', [500, 501])],
  ],
  ['an expiry beyond the clock slack', 'early-expiry', { ttl_slack_ms: 100 }, [opened('A', [0, 1]), expired('A', 899)]],
  [
    'a heartbeat acknowledged after the expiry notice',
    'zombie-session',
    {},
    [opened('A', [0, 1]), expired('A', 1_001), keptAlive('A', [1_002, 1_003])],
  ],
  [
    'a grant to a dead session',
    'zombie-session',
    {},
    [opened('A', [0, 1]), expired('A', 1_001), acquired('A', [1_002, 1_003], 1)],
  ],
  [
    'a grant after the session was closed',
    'zombie-session',
    {},
    [opened('A', [0, 1]), closed('A', [2, 3]), acquired('A', [4, 5], 1)],
  ],
  [
    'a release after the session was refused',
    'zombie-session',
    {},
    [
      opened('A', [0, 1]),
      acquired('A', [2, 3], 1),
      acquireRefused('A', [1_100, 1_101], 'session'),
      releasedLock('A', [1_102, 1_103], 1),
    ],
  ],
  [
    'a lock that outlives its session',
    'read',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), expired('A', 1_100), holdersRead([1_200, 1_201], ['A', 1])],
  ],
  [
    'a refusal because of the hold of a dead session',
    'refusal',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), expired('A', 1_100), acquireRefused('B', [1_200, 1_201])],
  ],
  [
    'a lock that survives the close of its session',
    'refusal',
    {},
    [opened('A', [0, 1]), acquired('A', [2, 3], 1), closed('A', [4, 5]), acquireRefused('B', [6, 7])],
  ],
  [
    'only one of two holds of a session ends',
    'read',
    { default: { kind: 'semaphore', permits: 2 } },
    [
      opened('A', [0, 1]),
      acquired('A', [2, 3], 1),
      acquired('A', [4, 5], 2),
      holdersRead([1_100, 1_101], ['A', 2]),
      releasedLock('A', [1_200, 1_201], 2),
    ],
  ],
  [
    'a hold that vanishes where there are no sessions',
    'read',
    endlessHolds,
    [acquired('A', [0, 1], 1), holdersRead([90_000, 90_001])],
  ],
];

const resource: readonly HistoryCase[] = [
  [
    'a write with an old token is accepted',
    'stale-write',
    endlessHolds,
    [
      acquired('A', [0, 1], 1),
      releasedLock('A', [2, 3], 1),
      acquired('B', [4, 5], 2),
      guardedWrite('B', [6, 7], 2),
      guardedWrite('A', [8, 9], 1),
    ],
  ],
  [
    "a writer's old token is accepted",
    'stale-write',
    rw,
    [
      acquired('A', [0, 1], 1),
      releasedLock('A', [2, 3], 1),
      acquired('B', [4, 5], 2),
      guardedWrite('B', [6, 7], 2),
      guardedWrite('A', [8, 9], 1),
    ],
  ],
  [
    'a write with the token of another client',
    'stolen-token',
    endlessHolds,
    [acquired('A', [0, 1], 1), guardedWrite('B', [2, 3], 1)],
  ],
  [
    'a write with a token that was never granted',
    'stolen-token',
    endlessHolds,
    [acquired('A', [0, 1], 1), guardedWrite('A', [2, 3], 2)],
  ],
  [
    'a write with a token before its acquire',
    'stolen-token',
    endlessHolds,
    [guardedWrite('A', [0, 1], 1), acquired('A', [2, 3], 1)],
  ],
];

describe('an invalid history of sessions or a guarded resource is rejected because of the violated rule', () => {
  it.each([...sessions, ...resource])('%s: %s', (_, rule, meta, events) => {
    const verdict = checkHistory(historyText(events, meta));

    expect(verdict.verdict, describeVerdict(verdict)).toBe('violation');
    expect(verdict.violations[0]?.rule, describeVerdict(verdict)).toBe(rule);
  });
});
