import { describe, expect, it } from 'vitest';
import { keepMsMax, type Publish, parseCommand, valueBytesMax } from '../../src/commands/index.ts';
import { acquire, acquireAll, permits, release, restoreTable, rowsOf, TableHarness } from './table-harness.ts';

const publish = (
  [session, sequence]: readonly [number, number],
  token: number,
  more: Partial<Publish> = {},
): Publish => ({
  kind: 'publish',
  session,
  sequence,
  mark: 0,
  name: 'k',
  token,
  value: '1',
  keepMs: 500,
  ...more,
});

/** Session 1 holds `k` with token 1. */
function held(limits: ConstructorParameters<typeof TableHarness>[0] = {}): TableHarness {
  const harness = new TableHarness(limits);
  harness.open(1);
  harness.open(2);
  harness.ask(acquire([1, 1], 'k'));
  return harness;
}

describe('a result', () => {
  it('is kept beyond its lock and a restart, until the leader ends it', () => {
    const harness = held();

    expect(harness.ask(publish([1, 2], 1))).toEqual({ kind: 'published', keepMs: 500 });
    harness.ask(release([1, 3], 'k', 1));
    harness.restart();
    harness.apply({ kind: 'result-over', name: 'k', token: 2 });
    expect(harness.table.views.result('k')).toEqual({ value: '1', token: 1, isKept: true });
    expect(harness.table.views.register('k')).toBeUndefined();

    harness.apply({ kind: 'result-over', name: 'k', token: 1 });
    harness.restart();
    expect(harness.table.views.results).toBe(0);
  });

  it.each([0, 500])('that was kept for %i ms stays for the waiters of its lock, and goes with the last', (keepMs) => {
    const harness = held();
    harness.ask(acquire([2, 1], 'k'));
    harness.ask(publish([1, 2], 1, { keepMs }));
    harness.checkpoint();
    harness.ask(release([1, 3], 'k', 1));
    harness.apply({ kind: 'result-over', name: 'k', token: 1 });
    harness.restart();
    expect(harness.table.views.result('k')).toEqual({ value: '1', token: 1, isKept: false });

    harness.apply({ kind: 'close', session: 2 });
    harness.restart();
    expect(harness.table.views.result('k')).toBeUndefined();
  });

  it('is replaced only when it is not kept, also on disk', () => {
    const harness = held();
    harness.ask(publish([1, 2], 1, { keepMs: 0 }));
    harness.checkpoint();

    expect(harness.ask(publish([1, 3], 1, { value: '2' })).kind).toBe('published');
    expect(harness.ask(publish([1, 4], 1, { value: '3' })).kind).toBe('busy');
    const rows = rowsOf(harness.table);
    harness.restart();
    expect(rowsOf(harness.table)).toEqual(rows);
    expect(harness.table.views.result('k')?.value).toBe('2');
  });

  it('needs a current exclusive hold of its name, in any session', () => {
    const harness = held();
    harness.ask(acquireAll([2, 1], permits('s', 1, 3)));

    expect(harness.ask(publish([2, 2], 2, { name: 's' })).kind).toBe('wrong-mode');
    expect(harness.ask(publish([2, 3], 2)).kind).toBe('fenced');
    expect(harness.ask(publish([2, 4], 1, { keepMs: 0 })).kind).toBe('published');
    harness.ask(release([1, 2], 'k', 1));
    expect(harness.ask(publish([1, 3], 1)).kind).toBe('fenced');
    expect(harness.table.views.results).toBe(0);
  });

  it.each([
    ['results', { resultsMax: 1 }, 2],
    ['bytes of results', { resultBytesMax: 2 }, 4],
  ])('beyond the quota of %s is not kept, and beyond twice the quota is refused', (limit, limits, max) => {
    const harness = held({ ...limits, registersMax: 0 });
    harness.ask(acquire([1, 2], 'l'));
    harness.ask(acquire([1, 3], 'm'));
    harness.ask(publish([1, 4], 1));
    harness.restart();

    expect(harness.ask(publish([1, 5], 2, { name: 'l' }))).toEqual({ kind: 'published', keepMs: 0 });
    expect(harness.ask(publish([1, 6], 3, { name: 'm' }))).toEqual({ kind: 'limit-exceeded', limit, max });
    harness.ask(release([1, 7], 'l', 2));
    harness.ask(release([1, 8], 'k', 1));
    harness.apply({ kind: 'result-over', name: 'k', token: 1 });
    expect(harness.ask(publish([1, 9], 3, { name: 'm' }))).toEqual({ kind: 'published', keepMs: 500 });
  });

  it('is not in a backup', () => {
    const harness = held();
    const facts = JSON.stringify(harness.table.facts());
    harness.ask(publish([1, 2], 1));

    expect(JSON.stringify(harness.table.facts())).toBe(facts);
  });

  it.each([
    ['a token above the counter', ['1', 9, 500]],
    ['no time and no lock', ['1', 1, 0]],
  ])('with %s is not restored', (_, value) => {
    const harness = held();
    harness.ask(release([1, 2], 'k', 1));

    expect(() => restoreTable([...harness.table.canonicalRows(), { key: 'z006b', value }])).toThrow(/z006b/);
  });

  it.each([
    ['is too large', 'x'.repeat(valueBytesMax + 1), 0],
    ['is kept too long', '1', keepMsMax + 1],
  ])('that %s is malformed', (_, value, keepMs) => {
    expect(parseCommand([70, 1, 2, 0, 'k', 1, '1', keepMsMax]).kind).toBe('publish');
    expect(parseCommand([70, 1, 2, 0, 'k', 1, value, keepMs]).kind).toBe('malformed');
  });
});
