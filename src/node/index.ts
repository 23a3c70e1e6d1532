/**
 * One member of the cluster: runs Raft, the log and the lock table, and serves the sessions that are attached to it.
 */

export { asError, failureOf } from './failure.ts';
export { liveWriteMsMax, workingWriteMsMax } from './health/thresholds.ts';
export type { StartOutcome } from './lifecycle.ts';
export type { MemoCheck } from './memo.ts';
export type { Observer } from './observer.ts';
export { defaultNodeLimits, type NodeLimits, storeCloseMs, type Timings } from './options.ts';
export { Runtime } from './runtime.ts';
export { ApplyTrace, type TraceSink } from './state/apply-trace.ts';
export { readStoredBackup, type StoredBackup } from './state/stored-backup.ts';
