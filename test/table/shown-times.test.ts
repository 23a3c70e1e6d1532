import { describe, expect, it } from 'vitest';
import { acquire, release, rowsOf, type TableHarness, tokenOf, withThreeSessions } from './table-harness.ts';

const yearMs = 365 * 86_400_000;
const now = 1_700_000_000_000;

/** A table with three sessions, and one entry with a time that is a year in the future. */
const withFutureEntry = (): TableHarness => {
  const harness = withThreeSessions();
  const token = tokenOf(harness.ask({ ...acquire([1, 1], 'x') }));
  harness.apply(release([1, 2], 'x', token), now + yearMs);
  return harness;
};

const sinceOf = ({ table }: TableHarness, name: string, present?: number) => table.views.inspect(name, present);

describe('after one entry was stamped by a clock that ran ahead', () => {
  it('holders, waiters and sessions are shown with the timestamps of their own entries', () => {
    const harness = withFutureEntry();
    harness.apply(acquire([1, 3], 'y'), now);
    harness.apply(acquire([2, 1], 'y'), now + 5);
    harness.apply({ kind: 'open', nonce: 'f'.repeat(32), ttlMs: 1_000, home: undefined, label: '' }, now + 7);

    const seen = sinceOf(harness, 'y');

    expect([seen?.holders[0]?.since, seen?.queue[0]?.since]).toEqual([now, now + 5]);
    expect(harness.table.views.list({ prefix: 'y' })[0]?.holders[0]?.since).toBe(now);
    expect(harness.table.views.sessions().at(-1)?.openedAt).toBe(now + 7);
    expect(harness.table.stamp).toBe(now + 7);
  });

  it('a waiter that is granted is shown with the timestamp of the grant', () => {
    const harness = withFutureEntry();
    const token = tokenOf(harness.ask(acquire([1, 3], 'y')));
    harness.apply(acquire([2, 1], 'y'), now + 5);

    harness.apply(release([1, 4], 'y', token), now + 9);

    expect(sinceOf(harness, 'y')?.holders[0]?.since).toBe(now + 9);
  });

  it('the rows store the table time, which never decreases', () => {
    const harness = withFutureEntry();
    harness.apply(acquire([1, 3], 'y'), now);

    const hold = rowsOf(harness.table).find(({ key }) => key.startsWith('t'));

    expect(hold?.value?.[4]).toBe(now + yearMs);
    expect(harness.table.time).toBe(now + yearMs);
  });

  it('no time is shown in the future, even after a restart, which drops the timestamps', () => {
    const harness = withFutureEntry();
    harness.apply(acquire([1, 3], 'y'), now);
    harness.apply(acquire([3, 1], 'z'), now + yearMs);
    harness.restart();

    const present = now + 60_000;

    expect(sinceOf(harness, 'y', present)?.holders[0]?.since).toBe(present);
    expect(sinceOf(harness, 'z', present)?.holders[0]?.since).toBe(present);
    expect(harness.table.views.sessions(present).every(({ openedAt }) => openedAt <= present)).toBe(true);
    harness.apply(acquire([2, 1], 'w'), now + 70_000);
    expect(sinceOf(harness, 'w', now + 80_000)?.holders[0]?.since).toBe(now + 70_000);
  });
});
