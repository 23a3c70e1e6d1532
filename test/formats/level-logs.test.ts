import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { digestOf } from '../../src/node/state/row-codec.ts';
import { levelRow } from '../../src/table/canonical.ts';
import { type RowTuple, Table } from '../../src/table/index.ts';
import type { LoggedEntry } from './golden.ts';
import { applyEntry } from './stored-state.ts';

// A node can be upgraded with entries of any level still to apply. If it gave one another effect than its peers, they
// would disagree about holders. These logs take each branch of the table that depends on the level.

const entriesOf = (name: string): readonly LoggedEntry[] =>
  gunzipSync(readFileSync(new URL(`../golden/0.9.0/levels/${name}.jsonl.gz`, import.meta.url)))
    .toString()
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));

function restored(rows: Iterable<RowTuple>): Table {
  const restoring = Table.restoring(defaultTableLimits);
  for (const row of rows) restoring.add(row);
  return restoring.finish();
}

const apply = (table: Table, entry: LoggedEntry): void =>
  applyEntry(table, { ...entry, payload: Buffer.from(entry.payload, 'hex') });

/** `beforeEach` returns the table that applies the next entry. */
function expectDigests(name: string, beforeEach: (table: Table) => Table): void {
  const entries = entriesOf(name);
  let table = new Table(defaultTableLimits);

  const digests = entries.map((entry) => {
    table = beforeEach(table);
    apply(table, entry);
    return `${entry.index} ${digestOf(table)}`;
  });

  expect(digests).toEqual(entries.map(({ index, digest }) => `${index} ${digest}`));
}

describe('an entry has the effect that release 0.9.0 gave it at its level', () => {
  it.each(['each-level', 'from-1-to-7', 'from-5-to-7', 'many-sessions'])('in the log %s', (name) => {
    expectDigests(name, (table) => table);
  });

  it('also if the table is restored from its rows before each entry', () => {
    expectDigests('each-level', (table) => restored(table.canonicalRows()));
  });
});

it('the unconfirmed answers that a table keeps at level 7 are damage in the rows of a lower level', () => {
  const table = new Table(defaultTableLimits);
  // The last two entries are a confirm and a raise.
  for (const entry of entriesOf('from-5-to-7').slice(0, -2)) apply(table, entry);
  const rowsAt = (level: number): readonly RowTuple[] => [...table.canonicalRows()].with(0, levelRow(level));

  expect(digestOf(restored(rowsAt(7)))).toBe(digestOf(table));
  expect(() => restored(rowsAt(6))).toThrow('its sequence is not above the mark of its session');
});
