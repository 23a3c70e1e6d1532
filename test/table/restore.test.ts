import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { RowTuple } from '../../src/table/index.ts';
import { MalformedRowError } from '../../src/table/load-rows.ts';
import { filledTable, tableWithLockKinds } from './filled-tables.ts';
import { restoreTable, rowsOf } from './table-harness.ts';

/** The rows of a filled table, with a change in one of them. */
const changed = (prefix: string, change: (value: unknown[]) => unknown): { key: string; value: unknown }[] => {
  const rows = rowsOf(filledTable().table);
  const at = rows.findIndex(({ key }) => key.startsWith(prefix));
  return rows.map((row, index) => (index === at ? { key: row.key, value: change([...(row.value ?? [])]) } : row));
};

const without = (pattern: RegExp): readonly RowTuple[] =>
  rowsOf(filledTable().table).filter(({ key }) => !pattern.test(key));

const renamed = (pattern: RegExp, key: string): readonly RowTuple[] =>
  rowsOf(filledTable().table).map((row) => (pattern.test(row.key) ? { ...row, key } : row));

describe('invalid rows are refused', () => {
  it.each<[string, () => Iterable<{ readonly key: string; readonly value: unknown }>]>([
    ['no counters', () => without(/^m/)],
    ['a level, but no counters', () => [{ key: 'l', value: [2] }]],
    ['an explicit feature level of 1', () => [{ key: 'l', value: [1] }, ...rowsOf(filledTable().table)]],
    ['a level after the counters', () => [...without(/^[^m]/), { key: 'l', value: [2] }]],
    ['out of order', () => [...rowsOf(filledTable().table)].reverse()],
    ['a row twice', () => rowsOf(filledTable().table).flatMap((row) => [row, row])],
    ['an unknown kind', () => [...rowsOf(filledTable().table), { key: '~', value: [] }]],
    ['another version', () => changed('m', (value) => value.with(0, 2))],
    ['a value that is not a tuple', () => changed('m', () => 'rows')],
    ['a deleted row', () => changed('m', () => undefined)],
    ['a token above the counter', () => changed('m', (value) => value.with(3, 0))],
    ['an arrival above the counter', () => changed('m', (value) => value.with(4, 0))],
    ['a session above the counter', () => changed('m', (value) => value.with(5, 1))],
    ['a run that is not a number', () => changed('n', (value) => value.with(1, '4'))],
    ['an invalid retired incarnation', () => changed('n', (value) => value.with(3, [1]))],
    ['a TTL of 0', () => changed('s', (value) => value.with(1, 0))],
    ['a nonce that two sessions have', () => changed('s', (value) => value.with(0, '0'.repeat(31).concat('2')))],
    ['a hold of an unknown session', () => changed('t', (value) => value.with(1, 7))],
    ['a hold without a name', () => changed('t', (value) => value.with(0, ''))],
    ['a hold in an unknown mode', () => changed('t', (value) => value.with(3, 'Q'))],
    ['a queue whose head could be granted', () => without(/^t/)],
    ['a waiter without a request', () => without(/^x0{13}10{13}2/)],
    ['a request without its waiter', () => without(/^w0{13}2/)],
    ['a waiter of another request', () => changed('w', (value) => value.with(2, 9))],
    ['a request of an unknown session', () => renamed(/^x0{13}20{13}7/, `x${'0'.repeat(13)}3${'0'.repeat(13)}7`)],
    ['an unknown answer', () => changed('x', (value) => value.with(1, [99]))],
    ['an answer with too many values', () => changed('x', (value) => value.with(1, [2, 1, 1, 1]))],
    ['an unknown request', () => changed('x', (value) => value.with(0, [1]))],
    ['an answer below the mark', () => changed(`s${'0'.repeat(13)}2`, (value) => value.with(6, 6))],
    ['a short key', () => renamed(/^w0{13}2/, 'w2')],
    ['a key in capitals', () => renamed(/^w0{13}2/, `w0000000000000F`)],
    ['a key beyond the safe integers', () => renamed(/^w0{13}2/, `w${'f'.repeat(14)}`)],
  ])('%s', (_name, rows) => {
    expect(() => restoreTable(rows())).toThrow(MalformedRowError);
  });

  it.each<[string, RegExp, (value: unknown[]) => unknown]>([
    ['a hold in a mode that its lock kind lacks', /^t0+1$/, (value) => value.with(3, 'R')],
    ['holds of different kinds on one lock', /^t0+4$/, (value) => value.with(0, 'a')],
    ['a writer together with a reader', /^t0+4$/, (value) => value.with(3, 'W')],
    ['two upgradeable reads', /^t0+4$/, (value) => value.with(3, 'U')],
    ['an owner without a name', /^t0+1$/, (value) => value.with(8, '')],
    ['no permits', /^t0+3$/, (value) => value.with(5, 0)],
    ['a row of nine values', /^t0+1$/, (value) => value.slice(0, 9)],
    ['a hold that waits for an upgrade', /^t0+4$/, (value) => value.with(7, 2)],
    ['an upgrade of an unknown hold', /^w0+1$/, (value) => value.with(7, 9)],
    ['an upgrade of a reader', /^w0+1$/, (value) => value.with(7, 4)],
    ['an upgrade at another lock', /^w0+1$/, (value) => value.with(0, 'q')],
    ['a waiter on a lock that its request does not name', /^w0+2$/, (value) => value.with(0, 'z')],
    ['a limit of 0', /^p/, (value) => value.with(0, 0)],
    ['a limit of two values', /^p/, (value) => [...value, 1]],
    ['a deadlock cycle with an incomplete step', /^x0+10+6$/, (value) => value.with(1, [17, 'ann'])],
    ['an empty deadlock cycle', /^x0+10+6$/, (value) => value.with(1, [17])],
    ['an unknown kind in an answer', /^x0+30+3$/, (value) => value.with(1, [13, 'r', 'mutex'])],
  ])('%s', (_name, pattern, change) => {
    const rows = rowsOf(tableWithLockKinds().table);
    expect(rows.filter(({ key }) => pattern.test(key))).toHaveLength(1);

    const changed = rows.map((row) =>
      pattern.test(row.key) ? { ...row, value: change([...(row.value ?? [])]) } : row,
    );

    expect(() => restoreTable(changed)).toThrow(MalformedRowError);
  });

  it('a request for several locks with a missing waiter', () => {
    const rows = rowsOf(tableWithLockKinds().table).filter(({ key }) => !/^w0+3$/.test(key));

    expect(() => restoreTable(rows)).toThrow(MalformedRowError);
  });

  it('two holds of one exclusive lock', () => {
    const rows = rowsOf(filledTable().table).flatMap((row) =>
      row.key.startsWith('t') ? [row, { key: `t${'0'.repeat(13)}2`, value: row.value }] : [row],
    );

    expect(() =>
      restoreTable(rows.map((row) => (row.key === 'm' ? { ...row, value: row.value?.with(3, 2) } : row))),
    ).toThrow(/conflicts with another hold/);
  });

  it('arbitrary rows throw nothing but MalformedRowError', async () => {
    const written = [...rowsOf(filledTable().table), ...rowsOf(tableWithLockKinds().table)];
    const keys = fc.oneof(fc.constantFrom(...written.map(({ key }) => key)), fc.string());
    const cells = fc.oneof(fc.anything(), fc.array(fc.oneof(fc.nat(9), fc.string(), fc.array(fc.nat(11)))));
    await fc.assert(
      fc.property(fc.array(fc.record({ key: keys, value: cells })), fc.nat(20), (rows, kept) => {
        const before = rowsOf((kept % 2 === 0 ? filledTable() : tableWithLockKinds()).table).slice(0, kept);
        try {
          restoreTable([...before, ...rows]);
        } catch (error) {
          expect(error).toBeInstanceOf(MalformedRowError);
        }
      }),
      { numRuns: 200 },
    );
  });
});
