import { describe, expect, it } from 'vitest';
import {
  acquireAll,
  cancel,
  changeLimit,
  harnessWith,
  permits,
  release,
  rowsOf,
  type TableHarness,
  tokenOf,
} from './table-harness.ts';

const holders = (harness: TableHarness): readonly (readonly number[])[] =>
  harness.table.views.inspect('x')?.holders.map((holder) => [holder.session, holder.permits]) ?? [];

describe('a semaphore', () => {
  it('is fair: a small request waits behind a large one', () => {
    const harness = harnessWith(3);
    const token = tokenOf(harness.ask(acquireAll([1, 1], permits('x', 2, 3))));
    harness.ask(acquireAll([2, 1], permits('x', 3, 3)));

    const behind = harness.ask(acquireAll([3, 1], permits('x', 1, 3)));
    const tried = harness.ask(acquireAll([3, 2], permits('x', 1, 3), false));
    harness.ask(release([1, 2], 'x', token));

    expect([behind, tried]).toEqual([{ kind: 'queued' }, { kind: 'busy' }]);
    expect(holders(harness)).toEqual([[2, 3]]);
  });

  it('gets back exactly the permits of a session that ends', () => {
    const harness = harnessWith(4);
    harness.ask(acquireAll([1, 1], permits('x', 2, 4)));
    harness.ask(acquireAll([1, 2], permits('x', 1, 4)));
    harness.ask(acquireAll([2, 1], permits('x', 1, 4)));
    harness.ask(acquireAll([3, 1], permits('x', 3, 4)));
    harness.ask(acquireAll([4, 1], permits('x', 1, 4)));

    harness.apply({ kind: 'close', session: 1 });

    expect(holders(harness)).toEqual([
      [2, 1],
      [3, 3],
    ]);
    expect(harness.table.views.inspect('x')?.waiting).toBe(1);
  });

  it('is granted to the waiter behind one that cancels', () => {
    const harness = harnessWith(3);
    harness.ask(acquireAll([1, 1], permits('x', 1, 2)));
    harness.ask(acquireAll([2, 1], permits('x', 2, 2)));
    harness.ask(acquireAll([3, 1], permits('x', 1, 2)));

    harness.ask(cancel([2, 2], 1));

    expect(holders(harness)).toEqual([
      [1, 1],
      [3, 1],
    ]);
  });

  it('refuses a request with another limit while it is in use, and nothing changes', () => {
    const harness = harnessWith(2);
    harness.ask(acquireAll([1, 1], permits('x', 1, 2)));

    expect(harness.ask(acquireAll([2, 1], permits('x', 1, 3)))).toEqual({
      kind: 'semaphore-limit',
      name: 'x',
      limit: 2,
    });
    expect(holders(harness)).toEqual([[1, 1]]);
  });

  it('leaves no row when it has no holders or waiters', () => {
    const harness = harnessWith(1);
    const token = tokenOf(harness.ask(acquireAll([1, 1], permits('x', 2, 2))));

    harness.ask(release([1, 2], 'x', token));

    expect(harness.table.views.inspect('x')).toBeUndefined();
    expect(harness.ask(acquireAll([1, 3], permits('x', 1, 9))).kind).toBe('granted');
  });
});

describe('a changed limit', () => {
  it('persists without holders, across restarts and snapshots, until it is changed again', () => {
    const harness = harnessWith(1);
    harness.ask(changeLimit([1, 1], 'x/\u00e9', 2));

    harness.restart();
    harness.restart(rowsOf(harness.table));

    expect(harness.table.views.inspect('x/\u00e9')).toMatchObject({ kind: 'semaphore', limit: 2, holders: [] });
    expect(harness.ask(acquireAll([1, 2], permits('x/\u00e9', 1, 3))).kind).toBe('semaphore-limit');
    harness.ask(changeLimit([1, 3], 'x/\u00e9', 3));
    expect(harness.ask(acquireAll([1, 4], permits('x/\u00e9', 1, 3))).kind).toBe('granted');
  });

  it('that is raised grants waiters', () => {
    const harness = harnessWith(2);
    harness.ask(acquireAll([1, 1], permits('x', 2, 2)));
    harness.ask(acquireAll([2, 1], permits('x', 2, 2)));

    harness.ask(changeLimit([1, 2], 'x', 4));

    expect(holders(harness)).toEqual([
      [1, 2],
      [2, 2],
    ]);
  });

  it('that is lowered below the held permits revokes none, and survives a restart', () => {
    const harness = harnessWith(2);
    harness.ask(acquireAll([1, 1], permits('x', 2, 3)));
    const token = tokenOf(harness.ask(acquireAll([1, 2], permits('x', 1, 3))));
    harness.ask(acquireAll([2, 1], permits('x', 1, 3)));

    harness.ask(changeLimit([1, 3], 'x', 1));
    harness.restart();
    harness.ask(release([1, 4], 'x', token));

    expect(holders(harness)).toEqual([[1, 2]]);
    expect(harness.table.views.inspect('x')).toMatchObject({ limit: 1, waiting: 1 });
  });

  it('that is lowered refuses waiters that exceed it, and unblocks those behind them', () => {
    const harness = harnessWith(3);
    const token = tokenOf(harness.ask(acquireAll([1, 1], permits('x', 1, 3))));
    harness.ask(acquireAll([2, 1], permits('x', 3, 3)));
    harness.ask(acquireAll([3, 1], permits('x', 1, 3)));

    const events = harness.apply(changeLimit([1, 2], 'x', 2));
    harness.ask(release([1, 3], 'x', token));

    expect(events).toContainEqual({
      kind: 'answered',
      session: 2,
      sequence: 1,
      answer: { kind: 'semaphore-limit', name: 'x', limit: 2 },
    });
    expect(holders(harness)).toEqual([[3, 1]]);
  });
});
