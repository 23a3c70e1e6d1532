import type { Checkup, FailedSnapshots } from '../../gateway/index.ts';
import type { RuntimeOptions } from '../options.ts';

/** The most locks that a checkup names. */
const namesMax = 20;

/** What this node tells `holdfast doctor` beside its status. */
export function checkupOf(
  { store, limits, timings, checkup }: RuntimeOptions,
  failedSnapshots: readonly FailedSnapshots[] = [],
  stuckLocks?: readonly string[],
): Checkup {
  const freeBytes = store.bytesFree();
  const disk = freeBytes === undefined ? undefined : { freeBytes, reserveBytes: limits.diskFreeBytesMin };
  const stuckHolds = stuckLocks && { count: stuckLocks.length, names: stuckLocks.slice(0, namesMax) };
  return { electionTimeoutMs: timings.electionTimeoutMs, disk, failedSnapshots, stuckHolds, ...checkup?.() };
}
