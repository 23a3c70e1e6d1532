import type { Checkup, FailedSnapshots } from '../../gateway/index.ts';
import type { RuntimeOptions } from '../options.ts';

/** What this node tells `holdfast doctor` beside its status. */
export function checkupOf(
  { store, limits, checkup }: RuntimeOptions,
  failedSnapshots: readonly FailedSnapshots[] = [],
): Checkup {
  const freeBytes = store.bytesFree();
  const disk = freeBytes === undefined ? undefined : { freeBytes, reserveBytes: limits.diskFreeBytesMin };
  return { disk, failedSnapshots, ...checkup?.() };
}
