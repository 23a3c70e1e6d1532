import type { Checkup, FailedSnapshots } from '../../gateway/index.ts';
import type { RuntimeOptions } from '../options.ts';

/** What this node tells `holdfast doctor` beside its status. */
export function checkupOf(
  { store, limits, timings, checkup }: RuntimeOptions,
  failedSnapshots: readonly FailedSnapshots[] = [],
): Checkup {
  const freeBytes = store.bytesFree();
  const disk = freeBytes === undefined ? undefined : { freeBytes, reserveBytes: limits.diskFreeBytesMin };
  return { electionTimeoutMs: timings.electionTimeoutMs, disk, failedSnapshots, ...checkup?.() };
}
