import { expect, it } from 'vitest';
import type { LockInspection } from '../../src/api/queries/index.ts';
import { OpenWaits } from '../../src/dashboard/open-waits.ts';
import type { ClusterEvent } from '../../src/index.ts';

let index = 0;
const at = (time: number) => {
  index += 1;
  return { index, place: 0, time };
};

const queued = (name: string, session: number, sequence: number, time: number): ClusterEvent => ({
  kind: 'queued',
  name,
  session,
  sequence,
  ...at(time),
});
const granted = (name: string, session: number, time: number): ClusterEvent => ({
  kind: 'granted',
  name,
  session,
  token: 1,
  ...at(time),
});

const waitsAfter = (...events: readonly ClusterEvent[]): OpenWaits => {
  const waits = new OpenWaits();
  for (const event of events) waits.take(event);
  return waits;
};

/** A lock as a query returns it. */
const lockWith = (name: string, appliedIndex: number, waiters: readonly (readonly [number, number])[]) =>
  ({
    name,
    appliedIndex,
    kind: 'exclusive',
    limit: null,
    holders: [],
    waiting: waiters.length,
    lockDelay: null,
    queue: waiters.map(([session, since], position) => ({
      position: position + 1,
      session,
      since,
      sequence: 1,
      label: '',
      node: null,
      mode: 'X',
      permits: 1,
      owner: null,
      metadata: null,
      sticky: false,
    })),
  }) satisfies LockInspection;

it('names the locks with the oldest waiting requests first', () => {
  const waits = waitsAfter(queued('b', 1, 1, 20), queued('a', 2, 1, 10), queued('c', 3, 1, 30), queued('a', 4, 1, 5));

  expect(waits.oldest(2)).toEqual([
    { name: 'a', since: 10 },
    { name: 'b', since: 20 },
  ]);
});

it('ends a wait with its grant or its cancellation', () => {
  const cancelled: ClusterEvent = { kind: 'cancelled', name: 'b', session: 1, sequence: 7, ...at(40) };
  const waits = waitsAfter(
    queued('a', 1, 6, 10),
    queued('b', 1, 7, 20),
    queued('c', 1, 8, 30),
    granted('a', 1, 35),
    cancelled,
  );

  expect(waits.oldest(9)).toEqual([{ name: 'c', since: 30 }]);
});

it('keeps the wait of a session that steals the lock for another request', () => {
  const lost: ClusterEvent = {
    kind: 'lost',
    name: 'a',
    session: 9,
    token: 1,
    by: { session: 1, actor: 'ops', reason: '' },
    ...at(20),
  };
  const waits = waitsAfter(queued('a', 1, 1, 10), lost, { ...granted('a', 1, 20), index: lost.index });

  expect(waits.oldest(9)).toEqual([{ name: 'a', since: 10 }]);
});

it('ignores events that are older than the queue it has read', () => {
  const [first, late] = [queued('a', 1, 1, 10), granted('a', 1, 12)];
  const waits = waitsAfter(first);

  waits.correct(lockWith('a', late.index, [[1, 11]]));
  waits.take(late);

  expect(waits.oldest(9)).toEqual([{ name: 'a', since: 11 }]);
  waits.correct(lockWith('a', late.index + 1, []));
  expect(waits.oldest(9)).toEqual([]);
});

it('reports when more requests wait than it can track', () => {
  const waits = new OpenWaits();
  for (let sequence = 1; sequence <= 20_001; sequence += 1)
    waits.take(queued(`lock/${sequence}`, 1, sequence, sequence));

  expect(waits.isPartial).toBe(true);
  expect(waits.oldest(1)).toEqual([{ name: 'lock/1', since: 1 }]);
});

it('forgets the waits of a cluster that another one has replaced', () => {
  const waits = waitsAfter(
    { ...queued('a', 1, 1, 10), clusterId: 'lost' },
    { ...queued('b', 1, 1, 20), clusterId: 'new' },
  );

  expect(waits.oldest(5)).toEqual([{ name: 'b', since: 20 }]);
});

it('a read of a lock does not change its place among those whose waits began at the same time', () => {
  const waits = waitsAfter(queued('a', 1, 1, 5), queued('b', 1, 2, 5), queued('c', 1, 3, 5));

  waits.correct(lockWith('a', index, [[1, 5]]));

  expect(waits.oldest(2).map(({ name }) => name)).toEqual(['a', 'b']);
});

it('keeps a request that has come after the queue was read, and knows that its owner is unread', () => {
  const first = queued('a', 1, 1, 10);
  const waits = waitsAfter(first, queued('a', 2, 1, 20));

  waits.correct(lockWith('a', first.index, [[1, 10]]));

  expect([waits.oldest(1), waits.index.unread]).toMatchObject([[{ since: 10 }], [{ name: 'a', since: 20 }]]);
});
