import { describe, expect, it } from 'vitest';
import { type BeginChange, commandTuple, parseCommand } from '../../src/commands/index.ts';
import { nonceOf, restoreTable, rowsOf, TableHarness } from './table-harness.ts';

const begin = (number: number, request: string, ...subjects: string[]): BeginChange => ({
  kind: 'begin-change',
  id: nonceOf(number),
  request,
  subjects,
  members: ['c.1'],
});

const complete = (number: number) => ({ kind: 'complete-change', id: nonceOf(number) }) as const;

const statesIn = ({ table }: TableHarness, ...numbers: number[]) =>
  numbers.map((number) => table.adminChanges.get(nonceOf(number))?.state);

describe('the record of a change', () => {
  it('is stopped by a later change of one of its subjects, unless that asks for the same or it is complete', () => {
    const harness = new TableHarness();
    const earlier = [
      begin(1, 'add', 'b', 'c'),
      begin(2, 'resize', 'voters'),
      begin(3, 'remove', 'd'),
      begin(4, 'other', 'e'),
    ];
    for (const command of [...earlier, complete(4)]) harness.apply(command);

    harness.apply(begin(5, 'remove', 'c', 'd', 'e'));

    expect(statesIn(harness, 1, 2, 3, 4, 5)).toEqual(['stopped', 'unfinished', 'unfinished', 'complete', 'unfinished']);
  });

  it('is neither begun again nor completed once it is stopped', () => {
    const harness = new TableHarness();

    for (const command of [begin(1, 'add', 'c'), begin(2, 'remove', 'c'), begin(1, 'add', 'c'), complete(1)])
      harness.apply(command);

    expect(statesIn(harness, 1, 2)).toEqual(['stopped', 'unfinished']);
  });

  it('is forgotten after 256 later ones, and the table knows that after a restart', () => {
    const harness = new TableHarness();
    for (let number = 1; number <= 258; number += 1) harness.apply(begin(number, `${number}`, 'voters'));
    const rows = rowsOf(harness.table);

    harness.restart();

    expect([harness.table.adminChanges.forgottenUpTo, statesIn(harness, 2, 3, 258)]).toEqual([
      2,
      [undefined, 'stopped', 'unfinished'],
    ]);
    expect(rowsOf(harness.table)).toEqual(rows);
  });

  it('has a stable tuple and row', () => {
    const harness = new TableHarness();
    harness.apply(begin(1, '["resize",3]', 'voters'));

    expect([commandTuple(begin(1, 'r', 's')), commandTuple(complete(1))]).toEqual([
      [91, nonceOf(1), 'r', 1, 's', 'c.1'],
      [92, nonceOf(1)],
    ]);
    expect(rowsOf(harness.table).at(-1)).toEqual({
      key: 'ychanges',
      value: [0, [1, 'unfinished', nonceOf(1), '["resize",3]', 1, 'voters', 'c.1']],
    });
  });

  it.each([
    ['a short id', [91, 'ab', 'r', 0]],
    ['fewer subjects than it announces', [91, nonceOf(1), 'r', 2, 's']],
    ['a request that is no ASCII', [91, nonceOf(1), 'ä', 0]],
    ['too many names', [91, nonceOf(1), 'r', 0, ...Array(33).fill('m')]],
  ])('is malformed with %s', (_, tuple) => {
    expect(parseCommand(tuple).kind).toBe('malformed');
  });

  it.each([
    ['no change', [0]],
    ['an unknown state', [0, [1, 'open', nonceOf(1), 'r', 0]]],
    ['one id twice', [0, [1, 'stopped', nonceOf(1), 'r', 0], [2, 'stopped', nonceOf(1), 'r', 0]]],
  ])('is not loaded from a row with %s', (_, value) => {
    const harness = new TableHarness();
    harness.apply(complete(1));

    expect(() => restoreTable([...rowsOf(harness.table), { key: 'ychanges', value }])).toThrow('Row "ychanges"');
  });
});
