import { expect, it } from 'vitest';
import type { LockInspection } from '../../../src/api/queries/index.ts';
import { LongWaitSearch } from '../../../src/dashboard/long-waits.ts';
import { OpenWaits } from '../../../src/dashboard/open-waits.ts';

/** An exclusive lock. Owners are numbers, which are also their sessions and tokens. */
function lockOf(name: string, holder: number, waiter: number, appliedIndex = 1): LockInspection {
  const party = (session: number) =>
    ({ session, owner: `o${session}`, label: '', node: null, mode: 'X', permits: 1 }) as const;
  const rest = { metadata: null, sticky: false, since: 0 };
  return {
    name,
    appliedIndex,
    kind: 'exclusive',
    limit: null,
    lockDelay: null,
    waiting: 1,
    holders: [{ ...party(holder), ...rest, entries: 1, token: holder }],
    queue: [{ ...party(waiter), ...rest, position: 1, sequence: 1 }],
  };
}

/** Knows the waits of these locks from events. Each call of `explain` is one answer, whose reads it counts. */
function watching(locks: readonly LockInspection[], read = (name: string) => locks.find((lock) => lock.name === name)) {
  const waits = new OpenWaits();
  for (const { name, queue } of locks) {
    for (const { session } of queue)
      waits.take({ kind: 'queued', name, session, sequence: 1, index: 1, place: 0, time: 0 });
  }
  return async (isPartial = false) => {
    let reads = 0;
    const inspect = async (name: string) => {
      reads += 1;
      return read(name) ?? expect.unreachable();
    };
    const search = new LongWaitSearch({ inspect }, { waits, isPartial, now: 60_000 });
    const { steps = [], end } = (await search.explain(locks[0] ?? expect.unreachable(), undefined))?.chain ?? {};
    return { steps: steps.length, end: end?.kind, reads };
  };
}

it('a long chain costs a bounded number of reads, and says that it is cut', async () => {
  const explain = watching(Array.from({ length: 300 }, (_, at) => lockOf(`l${at}`, at + 2, at + 1)));

  const { steps, end, reads } = await explain();

  expect([steps, end]).toEqual([40, 'cut']);
  expect(reads).toBeLessThanOrEqual(140);
});

it('a chain is cut until the owners of all waits are known, which takes one read of each queue', async () => {
  const others = Array.from({ length: 220 }, (_, at) => lockOf(`other/${at}`, 1_000 + at, 2_000 + at));
  const explain = watching([lockOf('x', 2, 1), ...others, lockOf('y', 3, 2)]);

  expect([await explain(), await explain(), await explain(), await explain(), await explain(true)]).toEqual([
    { steps: 1, end: 'cut', reads: 100 },
    { steps: 1, end: 'cut', reads: 100 },
    { steps: 2, end: 'blocker', reads: 21 },
    { steps: 2, end: 'blocker', reads: 1 },
    { steps: 2, end: 'cut', reads: 1 },
  ]);
});

it.each([
  ['is a deadlock if it lasts', 2, 'deadlock'],
  ['is none if a hold has ended between the reads', 3, 'cut'],
])('a cycle among locks that were read at different moments %s', async (_, laterHolder, end) => {
  const y = lockOf('y', 1, 2, 2);
  const explain = watching([lockOf('x', 2, 1), y], (name) => (name === 'y' ? y : lockOf('x', laterHolder, 1, 3)));

  expect((await explain()).end).toBe(end);
});

it('a request for several locks keeps its chain when its process upgrades one of them without a wait', async () => {
  const [free, held] = [{ ...lockOf('free', 2, 1), holders: [] }, lockOf('held', 2, 1)];
  const waits = new OpenWaits();
  for (const lock of [free, held]) waits.correct(lock);
  waits.take({ kind: 'converted', name: 'held', session: 1, mode: 'W', had: 1, token: 2, index: 2, place: 0, time: 0 });

  const search = new LongWaitSearch({ inspect: async () => held }, { waits, isPartial: false, now: 60_000 });

  expect((await search.explain(free, undefined))?.chain.steps).toMatchObject([{ lock: 'held' }]);
});
