/**
 * The replicated lock table. It executes the commands of the log and produces the rows to store. It is deterministic.
 */

export { AdminChanges, type RecordedChange } from './cluster/admin-changes.ts';
export { type Serial, SerialMap } from './collections/serial-map.ts';
export type { Steps } from './collections/steps.ts';
export type { TableFacts } from './facts.ts';
export { MalformedRowError } from './load-rows.ts';
export type { RowTuple } from './row-format/changed-rows.ts';
export { type Restoring, Table } from './table.ts';
export { TableReader } from './table-reader.ts';
export type { RunningLimits, TimeLimit, TimeLimitWatcher } from './time-limits.ts';
