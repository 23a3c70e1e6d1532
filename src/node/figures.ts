import type { NodeStatus } from '../gateway/index.ts';
import type { ClusterFigures, NodeFigures } from '../metrics/index.ts';
import type { RuntimeOptions } from './options.ts';
import type { Replica } from './replica.ts';

interface FigureParts {
  readonly options: RuntimeOptions;
  readonly status: NodeStatus;
  /** Undefined before the node is a member. */
  readonly replica: Replica | undefined;
}

/** The figures of this node for its metrics. Their cost does not depend on the number of locks. */
export function figuresOf({ options, status, replica }: FigureParts): NodeFigures {
  const { store, limits } = options;
  const { nodeId, role, level, leader, term, commitIndex, appliedIndex, members } = status;
  return {
    role,
    level,
    term,
    commitIndex,
    appliedIndex,
    hasLeader: leader !== undefined,
    diskFreeBytes: store.bytesFree(),
    diskReserveBytes: limits.diskFreeBytesMin,
    peers: members
      .filter(({ id }) => id !== nodeId)
      .map(({ id, levels, matchIndex }) => ({
        id,
        isConnected: levels !== undefined,
        lagEntries: matchIndex === undefined ? undefined : Math.max(0, commitIndex - matchIndex),
      })),
    member: replica && {
      leaderChanges: replica.roles.leaderChanges,
      logBytes: replica.status.logBytes,
      diskWrites: replica.driver.diskWrites,
      writeMs: replica.driver.writeMs,
      cluster: clusterFigures(options, members, replica),
    },
  };
}

function clusterFigures({ clock }: RuntimeOptions, members: NodeStatus['members'], replica: Replica): ClusterFigures {
  const { views } = replica.applier.table;
  const { holds, waiters, sessions, tokens } = views.counts();
  const voters = members.filter(({ voter }) => voter).length;
  const observers = members.filter(({ observer }) => observer === true).length;
  return {
    holds,
    waiters,
    sessions,
    tokens,
    orphans: views.orphans,
    results: views.results,
    quotas: views.quotas(),
    oldestWaitMs: () => Math.max(0, clock.wall() - (views.oldestWait() ?? Number.POSITIVE_INFINITY)),
    members: { voter: voters, standby: members.length - voters - observers, observer: observers },
    spareVoters: replica.voters.spare,
  };
}
