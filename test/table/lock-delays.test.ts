import { describe, expect, it } from 'vitest';
import { endSession, forceRelease, steal } from './operator-commands.ts';
import {
  abandon,
  acquire,
  acquireAll,
  acquireFor,
  acquireWith,
  begun,
  cancel,
  changeLimit,
  delayOver,
  delaysOf,
  exclusive,
  overdue,
  permits,
  read,
  readUpgradeable,
  release,
  rowsOf,
  TableHarness,
  tokenOf,
  upgrade,
} from './table-harness.ts';

const delayMs = 5_000;

/** Session 1 holds `x` with a lock delay, session 2 waits for it, and session 3 is open. */
function setUp() {
  const harness = new TableHarness();
  const run = { node: 'n1', incarnation: 'a'.repeat(32), run: 1 };
  harness.apply({ kind: 'started', ...run, boot: '1' });
  harness.open(1, run);
  for (const number of [2, 3]) harness.open(number);
  const token = tokenOf(harness.ask(acquireWith({ delayMs, holdMsMax: 1_000 }, undefined, [1, 1], exclusive('x'))));
  harness.ask(begun([1, 2], { name: 'x', token }));
  harness.ask(acquire([2, 1], 'x'));
  const seen = () => harness.table.views.inspect('x');
  return { harness, token, run, seen };
}

const ends = {
  'its session expired': ({ harness }: ReturnType<typeof setUp>) =>
    harness.apply({ kind: 'expire', session: 1, version: 3 }),
  'its node restarted': ({ harness, run }: ReturnType<typeof setUp>) =>
    harness.apply({ kind: 'started', ...run, run: 2, boot: '2' }),
  'an operator closed its session': ({ harness }: ReturnType<typeof setUp>) => harness.apply(endSession([3, 1], 1)),
  'it was released by force': ({ harness }: ReturnType<typeof setUp>) => harness.apply(forceRelease([3, 1], 'x')),
  'its maximum hold time expired': ({ harness, token }: ReturnType<typeof setUp>) => harness.apply(overdue('x', token)),
  'its holder abandoned it': ({ harness, token }: ReturnType<typeof setUp>) =>
    harness.apply(abandon([1, 3], { name: 'x', token })),
  'its session was abandoned': ({ harness }: ReturnType<typeof setUp>) =>
    harness.apply({ kind: 'abandon-session', session: 1 }),
};

describe('a hold with a lock delay', () => {
  it.each(Object.entries(ends))('blocks all waiters when %s, until the delay is over', (_, end) => {
    const at = setUp();
    const { harness, token, seen } = at;

    const events = end(at);
    const during = seen();
    const tried = harness.ask(acquire([3, 2], 'x', false));
    harness.apply(delayOver('x', token));

    expect(events).toContainEqual({ kind: 'delayed', name: 'x', token, delayMs });
    expect(events.filter(({ kind }) => kind === 'granted')).toEqual([]);
    expect(during).toMatchObject({ holders: [], waiting: 1, lockDelay: delayMs });
    expect(tried).toEqual({ kind: 'busy' });
    expect(seen()).toMatchObject({ holders: [{ session: 2 }], waiting: 0, lockDelay: null });
  });

  const letGo = {
    'is released': ({ harness, token }: ReturnType<typeof setUp>) => harness.apply(release([1, 3], 'x', token)),
    'is closed with its session': ({ harness }: ReturnType<typeof setUp>) =>
      harness.apply({ kind: 'close', session: 1 }),
  };

  it.each(Object.entries(letGo))('leaves no delay when it %s by its own process', (_, end) => {
    const at = setUp();

    end(at);

    expect(at.seen()).toMatchObject({ holders: [{ session: 2 }], lockDelay: null });
  });

  it('does not delay a steal, which ends the current delay', () => {
    const { harness, token, seen } = setUp();
    harness.ask(forceRelease([3, 1], 'x', token));

    expect(harness.ask(steal([3, 2], 'x'))).toMatchObject({ kind: 'granted' });
    expect(seen()).toMatchObject({ holders: [{ session: 3 }], waiting: 1, lockDelay: null });
    harness.ask(steal([2, 2], 'x'));
    expect(seen()).toMatchObject({ holders: [{ session: 2 }], lockDelay: null });
  });
});

describe('a lock in its lock delay', () => {
  it('persists across restarts without holders or waiters, keeps its kind, and counts as a lock', () => {
    const harness = new TableHarness({ locksMax: 1 });
    for (const number of [1, 2]) harness.open(number);
    harness.ask(acquireWith({ delayMs }, undefined, [1, 1], permits('s', 1, 3)));
    harness.apply(endSession([2, 1], 1));
    const rows = rowsOf(harness.table);
    harness.restart();

    expect(rowsOf(harness.table)).toEqual(rows);
    expect(harness.table.views.inspect('s')).toMatchObject({ kind: 'semaphore', limit: 3, lockDelay: delayMs });
    expect(harness.ask(acquire([2, 2], 's'))).toMatchObject({ kind: 'kind-mismatch', is: 'semaphore' });
    expect(harness.ask(acquireAll([2, 3], permits('s', 1, 2)))).toEqual({
      kind: 'semaphore-limit',
      name: 's',
      limit: 3,
    });
    expect(harness.ask(acquire([2, 4], 'x'))).toMatchObject({ kind: 'limit-exceeded', limit: 'locks' });
    harness.apply(delayOver('s', 1));
    expect(harness.table.views.inspect('s')).toBeUndefined();
    expect(harness.checkpoint().filter(({ key }) => key.startsWith('v'))).toHaveLength(1);
    expect([...harness.disk.keys()].filter((key) => key.startsWith('v'))).toEqual([]);
  });

  it('is written again when its limit changes meanwhile', () => {
    const harness = new TableHarness();
    for (const number of [1, 2]) harness.open(number);
    harness.ask(acquireWith({ delayMs }, undefined, [1, 1], permits('s', 1, 3)));
    harness.apply(endSession([2, 1], 1));
    harness.checkpoint();

    harness.ask(changeLimit([2, 2], 's', 5));
    harness.restart();

    expect(harness.table.views.inspect('s')).toMatchObject({ limit: 5, lockDelay: delayMs });
    expect([...harness.disk].find(([key]) => key.startsWith('v'))?.[1]).toEqual(['S', 5, 1, delayMs]);
  });

  it('keeps the longest of several delays, under the token of the last lost hold', () => {
    const harness = new TableHarness();
    for (const number of [1, 2]) harness.open(number);
    for (const [sequence, ms] of [7_000, 9_000, 8_000].entries()) {
      harness.ask(acquireWith({ delayMs: ms }, undefined, [1, sequence + 1], read('r')));
    }

    harness.apply({ kind: 'expire', session: 1, version: 4 });

    expect(harness.table.views.inspect('r')?.lockDelay).toBe(9_000);
    harness.apply(delayOver('r', 2));
    harness.apply(delayOver('q', 3));
    expect(delaysOf(harness.table)).toEqual([{ name: 'r', token: 3, delayMs: 9_000 }]);
    harness.apply(delayOver('r', 3));
    expect(harness.table.views.inspect('r')).toBeUndefined();
  });

  it('keeps other holders, and delays upgrades and requests for several locks', () => {
    const harness = new TableHarness();
    for (const number of [1, 2, 3]) harness.open(number);
    const kept = tokenOf(harness.ask(acquireAll([1, 1], readUpgradeable('r'))));
    const lost = tokenOf(harness.ask(acquireWith({ delayMs }, undefined, [2, 1], read('r'))));
    harness.ask(forceRelease([3, 1], 'r', lost));

    const tried = harness.ask(upgrade([1, 2], { name: 'r', token: kept }, false));
    const upgrading = harness.ask(upgrade([1, 3], { name: 'r', token: kept }));
    const several = harness.ask(acquireAll([2, 2], [exclusive('x'), read('r')]));
    const events = harness.apply(delayOver('r', lost));

    expect([tried, upgrading, several]).toEqual([{ kind: 'busy' }, { kind: 'queued' }, { kind: 'queued' }]);
    expect(events[0]).toMatchObject({ kind: 'converted', had: kept });
    expect(harness.table.views.inspect('x')).toMatchObject({ holders: [], waiting: 1 });
  });

  it('is not reported as a deadlock to an owner that waits for it', () => {
    const harness = new TableHarness();
    for (const number of [1, 2]) harness.open(number);
    harness.ask(acquireFor('ann', [1, 1], permits('s', 1, 3)));
    const lost = tokenOf(harness.ask(acquireWith({ delayMs }, undefined, [2, 1], permits('s', 1, 3))));
    harness.ask(forceRelease([2, 2], 's', lost));

    expect(harness.ask(acquireFor('ann', [1, 2], permits('s', 1, 3)))).toEqual({ kind: 'queued' });
    expect(harness.ask(cancel([1, 3], 2))).toEqual({ kind: 'cancelled' });
  });

  it('is freed by a forced release, which starts a new delay if it ends another hold', () => {
    const harness = new TableHarness();
    for (const number of [1, 2]) harness.open(number);
    const [first, second] = [1, 2].map((sequence) =>
      tokenOf(harness.ask(acquireWith({ delayMs: 1_000 * sequence }, undefined, [1, sequence], read('r')))),
    );
    harness.ask(forceRelease([2, 1], 'r', first));

    expect(harness.ask(forceRelease([2, 2], 'r'))).toMatchObject({ kind: 'force-released', tokens: [second] });
    expect(delaysOf(harness.table)).toEqual([{ name: 'r', token: second, delayMs: 2_000 }]);
    expect(harness.ask(forceRelease([2, 3], 'r', first))).toEqual({ kind: 'not-held' });
    expect(delaysOf(harness.table)).toHaveLength(1);
    expect(harness.ask(forceRelease([2, 4], 'r', second))).toEqual({ kind: 'not-held' });
    expect(harness.table.views.inspect('r')).toBeUndefined();
  });

  const rows = [
    ['with a token above the counter', ['X', 0, 9, 1]],
    ['with a token of 0', ['X', 0, 0, 1]],
    ['with a delay of 0', ['X', 0, 1, 0]],
    ['with a delay above an hour', ['X', 0, 1, 3_600_001]],
    ['with an unknown lock kind', ['Q', 0, 1, 1]],
    ['with too many values', ['X', 0, 1, 1, 1]],
  ] as const;

  it.each(rows)('is not restored from a row %s', (_, value) => {
    const { harness, token } = setUp();
    harness.ask(forceRelease([3, 1], 'x', token));
    const broken = rowsOf(harness.table).map((row) => (row.key.startsWith('v') ? { ...row, value } : row));

    expect(() => harness.restart(broken)).toThrow('Row "v0078"');
  });
});
