/** Spreads numbered partitions of work over all live workers, built on a semaphore and exclusive locks. */

export { claimsInWords } from './claims.ts';
export type { Partition } from './ownership.ts';
export { type PartitionOwner, Partitions, type PartitionsRunOptions } from './partitions.ts';
