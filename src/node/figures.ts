import type { Configuration, CoreStatus, Member } from '../../raft/index.ts';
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

function clusterFigures(
  { clock, timings }: RuntimeOptions,
  members: NodeStatus['members'],
  { applier, status }: Replica,
): ClusterFigures {
  const { views } = applier.table;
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
    oldestWaitMs: () => Math.max(0, clock.wall() - (views.oldestWait() ?? Number.POSITIVE_INFINITY)),
    members: { voter: voters, standby: members.length - voters - observers, observer: observers },
    spareVoters: spareVoters(status, clock.now() - timings.electionTimeoutMs),
  };
}

/** How many voters can fail in addition to those that have been silent since `since`. Only the leader knows them. */
function spareVoters({ role, self, configuration, progress }: CoreStatus, since: number): number | undefined {
  if (role !== 'leader') return undefined;
  const alive = new Set([self]);
  for (const { id, reverted, contactAt } of progress) if (!reverted && contactAt >= since) alive.add(id);
  const spareOf = (voters: readonly Member[]): number =>
    voters.filter(({ id }) => alive.has(id)).length - (Math.floor(voters.length / 2) + 1);
  const { voters, outgoing }: Configuration = configuration;
  // While one set of voters replaces another, both need a majority.
  return Math.max(0, outgoing.length === 0 ? spareOf(voters) : Math.min(spareOf(voters), spareOf(outgoing)));
}
