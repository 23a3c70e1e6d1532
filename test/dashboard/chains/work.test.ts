import { expect, it } from 'vitest';
import type { LockInspection } from '../../../src/api/queries/index.ts';
import { LongWaitSearch } from '../../../src/dashboard/long-waits.ts';
import { OpenWaits } from '../../../src/dashboard/open-waits.ts';

type Holder = LockInspection['holders'][number];

const times = <T>(length: number, make: (at: number) => T): T[] => Array.from({ length }, (_, at) => make(at));

/** Sessions are also owners and tokens. The lower its session, the longer a request has waited. */
function lockOf(name: string, holders: readonly number[], waiters: readonly number[], limit?: number): LockInspection {
  const party = (session: number) => {
    const mode: Holder['mode'] = limit === undefined ? 'X' : 'S';
    const rest = { label: '', node: null, permits: 1, metadata: null, sticky: false };
    return { session, owner: `o${session}`, since: session, mode, ...rest };
  };
  return {
    name,
    appliedIndex: 1,
    kind: limit === undefined ? 'exclusive' : 'semaphore',
    limit: limit ?? null,
    lockDelay: null,
    waiting: waiters.length,
    holders: holders.map((session) => ({ ...party(session), entries: 1, token: session })),
    queue: waiters.map((session, at) => ({ ...party(session), position: at + 1, sequence: 1 })),
  };
}

/** One refresh. It fails as soon as it has looked at the fields of holders and waiters more often than a linear bound. */
async function refresh(plain: readonly LockInspection[]) {
  const waits = new OpenWaits();
  for (const lock of plain) waits.correct(lock);
  let looksLeft = 400_000 + 20 * plain.reduce((sum, { holders, queue }) => sum + holders.length + queue.length, 0);
  const counted = <T extends object>(party: T): T =>
    new Proxy(party, {
      get: (target, field) => (looksLeft-- > 0 ? Reflect.get(target, field) : expect.unreachable('too many steps')),
    });
  const locks = plain.map((lock) => ({ ...lock, holders: lock.holders.map(counted), queue: lock.queue.map(counted) }));
  const inspect = async (name: string) => locks.find((lock) => lock.name === name) ?? expect.unreachable();
  const search = new LongWaitSearch({ inspect }, { waits, isPartial: false, now: 1e6 });
  const found = await search.find(async () => ({ ttlMsOf: () => undefined }));
  return found.map(({ chain: { steps, end } }) => [
    ...steps.map(({ waiter, lock, blocker }) => {
      const by = blocker.kind === 'holder' ? blocker.holder.session : blocker.kind;
      return `${waiter.session} waits for ${lock} of ${by}`;
    }),
    end.kind,
  ]);
}

it.each([
  [490, 5, 'blocker'],
  [1_000, 16, 'cut'],
])('chains that lead to %i requests for %i locks each take few steps, and end with "%s"', async (count, parts, end) => {
  const crowd = times(count, (at) => 100 + at);
  const shared = times(parts, (at) => lockOf(`shared/${at}`, [99], crowd));
  const own = times(8, (at) => lockOf(`own/${at}`, [99 + count - at], [10 + at]));

  const chains = await refresh([...shared, ...own, lockOf('x', [2], [1]), lockOf('y', [1], [2])]);

  expect(chains).toEqual([
    ['1 waits for x of 2', '2 waits for y of 1', 'deadlock'],
    ['2 waits for y of 1', '1 waits for x of 2', 'deadlock'],
    ...times(8, (at) => [
      `${10 + at} waits for own/${at} of ${99 + count - at}`,
      `${99 + count - at} waits for shared/0 of 99`,
      end,
    ]),
  ]);
});

it('a chain is cut, and is no deadlock, if its holders can go on only in very many turns', async () => {
  // Each holder of one semaphore waits for the other one, and for one permit more than the request ahead.
  const [odd, even] = [times(900, (at) => 101 + 2 * at), times(900, (at) => 100 + 2 * at)];
  const locks = [lockOf('a', [99, ...odd], even, 901), lockOf('b', even, odd, 900)].map((lock) => ({
    ...lock,
    queue: lock.queue.map((waiter) => ({ ...waiter, permits: waiter.position })),
  }));

  const [chain] = await refresh([lockOf('x', [1_899], [1]), ...locks]);

  expect([chain?.[0], chain?.at(-1)]).toEqual(['1 waits for x of 1899', 'cut']);
});
