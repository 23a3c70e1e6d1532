import { describe, expect, it } from 'vitest';
import { checkSharedWork } from './shared-work-checker.ts';
import type { WorkEvent } from './shared-work-log.ts';

const [partition, fresh, kept] = ['shards/partition/0', 'flight/fresh', 'flight/kept'];

const began = (at: number, run: string, name: string, token: number): WorkEvent => ({
  kind: 'began',
  at,
  run,
  name,
  token,
  host: run,
});

const did = (at: number, run: string, kind: 'wrote' | 'returned' | 'threw', knowsLoss = false): WorkEvent => ({
  kind,
  at,
  run,
  knowsLoss,
});

const got = (
  at: number,
  name: string,
  value: string,
  more: { calledAt?: number; ownRun?: string } = {},
): WorkEvent => ({
  kind: 'result',
  at,
  name,
  value,
  ran: more.ownRun !== undefined,
  calledAt: more.calledAt ?? 0,
  ownRun: more.ownRun,
});

const flown = (name: string): readonly WorkEvent[] => [
  began(1, 'a', name, 1),
  did(2, 'a', 'returned'),
  got(3, name, 'a', { ownRun: 'a' }),
];

describe('the checker of partitions and single flights', () => {
  it('accepts a move with a late write, and results for concurrent and later callers', () => {
    const move = [began(1, 'p', partition, 1), began(3, 'q', partition, 2), did(4, 'q', 'wrote'), did(2, 'p', 'wrote')];
    const later = [got(4, kept, 'a'), got(9, kept, 'a', { calledAt: 8 }), began(402, 'b', kept, 2)];

    const { problems, counts } = checkSharedWork([...move, ...flown(kept), ...later]);

    expect(problems).toEqual([]);
    expect(counts).toMatchObject({ partitionMoves: 1, flights: 2, sharedResults: 2, rejectedWrites: 1 });
  });

  it.each<[string, readonly WorkEvent[], string]>([
    ['two owners with one token', [began(1, 'a', partition, 1), began(2, 'b', partition, 1)], 'has the token of'],
    [
      'an owner that trusts its lock beside the next, although the resource accepts both',
      [began(1, 'a', partition, 1), began(2, 'b', partition, 2), did(3, 'a', 'wrote'), did(4, 'b', 'wrote')],
      'has isHeld 1 ms after',
    ],
    [
      'a move under running work',
      [began(1, 'a', partition, 1), began(2, 'b', partition, 2), did(3, 'a', 'returned')],
      'not told of a loss',
    ],
    ['a falling token', [began(1, 'a', fresh, 2), began(2, 'b', fresh, 1), did(3, 'b', 'wrote')], 'has isHeld'],
    ['a run while a result is kept', [...flown(kept), began(401, 'b', kept, 2)], 'is kept'],
    ['a result without a run', [got(1, fresh, 'a')], 'no work of that key'],
    ['the result of another key', [...flown(kept), got(4, fresh, 'a')], 'no work of that key'],
    ['a result of work that threw', [began(1, 'a', fresh, 1), did(2, 'a', 'threw'), got(3, fresh, 'a')], 'no work'],
    [
      'the result of a superseded runner',
      [began(1, 'a', fresh, 1), began(2, 'b', fresh, 2), did(3, 'a', 'returned', true), got(4, fresh, 'a')],
      'had lost its lock',
    ],
    ['a runner that gets another result', [...flown(fresh), got(4, fresh, 'a', { ownRun: 'b' })], 'its own run was b'],
    ['a result from before the call', [...flown(fresh), got(5, fresh, 'a', { calledAt: 4 })], 'is not kept'],
  ])('finds %s', (_what, events, words) => {
    expect(checkSharedWork(events).problems.map(({ text }) => text)).toEqual([expect.stringContaining(words)]);
  });
});
