import type { ClusterState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';
import { mebibytes, timeSpan } from '../wording.ts';

/** What a node is short of, and the snapshots that it cannot deliver. */
export const resources = ({ replies }: ClusterState): readonly Finding[] =>
  replies.flatMap((reply) => [
    ...[disk, inodes, heap, descriptors, eventLoop].flatMap((rule) => {
      const found = rule(reply);
      return found === undefined ? [] : [{ ...about(reply), severity: 'warning', ...found } as const];
    }),
    ...snapshots(reply),
  ]);

type Shortage = Pick<Finding, 'check' | 'message' | 'remedy' | 'brief'>;

/** Like the alert `HoldfastDiskLow`, it begins at twice the reserve. */
function disk(reply: Reply): Shortage | undefined {
  const { nodeId, isDiskLow } = reply.status;
  const found = { check: 'disk', remedy: 'free space on its disk, outside of the data directory' } as const;
  if (isDiskLow === true) {
    const effect = 'is almost full: no new locks through this node';
    return { ...found, message: `the disk of ${nodeId} ${effect}`, brief: `the disk ${effect}` };
  }
  const space = reply.checkup?.disk;
  if (space === undefined || space.freeBytes >= 2 * space.reserveBytes) return undefined;
  const left = `has ${mebibytes(space.freeBytes)} left`;
  const message = `the disk of ${nodeId} ${left}, and below ${mebibytes(space.reserveBytes)} the node refuses new locks`;
  return { ...found, message, brief: `the disk ${left}` };
}

/** A node needs new files for its log, its table and a snapshot. Fewer than this may be used up at any moment. */
const freeInodesMin = 500;

function inodes(reply: Reply): Shortage | undefined {
  const free = reply.checkup?.freeInodes;
  if (free === undefined || free >= freeInodesMin) return undefined;
  return {
    check: 'disk',
    message: `the disk of ${reply.status.nodeId} has ${free} inodes left, and the node stops when it cannot create a file`,
    remedy: 'reduce the number of files on its disk, outside of the data directory: see "df -i"',
    brief: `the disk has ${free} inodes left`,
  };
}

function heap(reply: Reply): Shortage | undefined {
  const low = reply.checkup?.process?.lowMemory;
  if (low === undefined) return undefined;
  const [memory, limit] =
    low.kind === 'heap' ? ['its heap', '--max-old-space-size'] : ['its container', 'the memory limit of the container'];
  const use = `uses ${mebibytes(low.liveBytes)} of the ${mebibytes(low.limitBytes)} of ${memory}`;
  return {
    check: 'heap',
    message: `${reply.status.nodeId} ${use}, and will be terminated when that is full`,
    remedy: `raise ${limit}, and look for locks, results and registers that pile up`,
    brief: `it ${use}`,
  };
}

/** Like the reserve that connections must leave free: a quarter of the limit, and at most 1,024. */
function descriptors(reply: Reply): Shortage | undefined {
  const count = reply.checkup?.process?.descriptors;
  if (count === undefined || count.limit - count.open > Math.min(count.limit / 4, 1_024)) return undefined;
  const use = `uses ${count.open} of ${count.limit} file descriptors`;
  return {
    check: 'descriptors',
    message: `the process of ${reply.status.nodeId} ${use}, so it may refuse new connections`,
    remedy: 'raise its limit of open files: see "Open files" in docs/deployment.md',
    brief: `it ${use}`,
  };
}

function eventLoop(reply: Reply): Shortage | undefined {
  const block = reply.checkup?.process?.loopBlock;
  if (block === undefined) return undefined;
  const when = `for at least ${block.ms} ms, ${timeSpan(block.agoMs)} ago`;
  return {
    check: 'event-loop',
    message: `${reply.status.nodeId} shares the event loop of its application, which was blocked or paused ${when}`,
    remedy:
      'open it with thread: true, so that the node keeps running while the application is busy: see docs/threads.md',
    brief: `its event loop was stalled ${when}`,
  };
}

const snapshots = (leader: Reply): readonly Finding[] =>
  (leader.checkup?.failedSnapshots ?? []).map(({ nodeId, count, reason }) => ({
    check: 'snapshots',
    severity: 'warning',
    nodeId,
    message: `${nodeId} cannot catch up: the snapshot from ${leader.status.nodeId} has failed ${count} times in a row, most recently because ${reason}`,
    remedy:
      'see its log and its disk. A proxy between the nodes must pass requests of any size: see "Proxies for HTTP/2" in docs/balancers.md',
    brief: `its snapshot has failed ${count} times`,
  }));
