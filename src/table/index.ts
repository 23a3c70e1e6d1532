/**
 * The replicated lock table. It executes the commands of the log and produces the rows to store. It is deterministic.
 */

export type { RowTuple } from './changed-rows.ts';
export type { TableFacts } from './facts.ts';
export { MalformedRowError } from './load-rows.ts';
export { type Restoring, Table } from './table.ts';
export { TableReader } from './table-reader.ts';
