import {
  type Configuration,
  type CoreStatus,
  isJoint,
  isVoter,
  type MemberId,
  membersOf,
  nodeIdOf,
} from '../../../raft/index.ts';
import type { LevelRange, MemberSettings } from '../../commands/index.ts';
import type { NodeStatus, NodeSummary } from '../../gateway/index.ts';
import { describeFault, type Fault, type FaultOf } from '../health/faults.ts';

interface StatusParts {
  readonly summary: NodeSummary;
  /** Undefined while the node is not a member. */
  readonly core: CoreStatus | undefined;
  /** The configuration that was applied last. Undefined while the node is not a member. */
  readonly applied: Configuration | undefined;
  /** The address where this node has met a member. The configuration is updated a moment later. */
  readonly addressOf: (member: MemberId) => string | undefined;
  /** The feature levels that a member has announced on an open connection. */
  readonly levelsOf: (member: MemberId) => LevelRange | undefined;
  readonly sicknessOf: FaultOf;
  readonly faultOf: (member: MemberId, core: CoreStatus) => Fault | undefined;
  readonly reason: string | undefined;
  readonly level: number | undefined;
  readonly levels: LevelRange;
  readonly settings: MemberSettings | undefined;
  /** On the clock of the core. */
  readonly now: number;
}

/** The status of this node, for people. */
export function statusOf(parts: StatusParts): NodeStatus {
  const { summary, core, reason, level, levels, settings } = parts;
  const { nodeId, clusterId, role, leader } = summary;
  return {
    nodeId,
    clusterId,
    role,
    term: core?.term ?? 0,
    leader,
    commitIndex: core?.commitIndex ?? 0,
    appliedIndex: core?.appliedIndex ?? 0,
    members: core === undefined ? [] : membersIn(core, parts),
    reason,
    level,
    memberPolicy: settings && policyOf(settings),
    levels,
  };
}

export function roleOf(core: CoreStatus, applied?: Configuration): NodeStatus['role'] {
  if (core.role === 'pre-candidate') return 'candidate';
  if (core.role === 'follower' && !votes(core.self, core, applied)) return 'learner';
  return core.role;
}

/** Whether the member votes in this configuration, apart from a change that is not complete. */
export const hasVoteIn = (configuration: Configuration, member: MemberId): boolean =>
  (isJoint(configuration) ? configuration.outgoing : configuration.voters).some(({ id }) => id === member);

/**
 * A new vote is reported only when its change is complete and committed. Operators restart the next node at this signal:
 *
 *   1. Of three voters, one has lost its disk. Its new incarnation is in the joint configuration.
 *   2. A second one is restarted without its disk.
 *   3. The outgoing voters have no majority, so the joint configuration never ends.
 *
 * Without a leader, a node cannot learn what is committed, for example after a restart. It then reports its log.
 */
function votes(member: MemberId, { configuration, leader }: CoreStatus, applied = configuration): boolean {
  return isVoter(configuration, member) && hasVoteIn(leader === undefined ? configuration : applied, member);
}

/** Whether this node is a member for certain, and the only one with its name: it replaces no lost disk any more. */
export function hasPlace({ self, configuration }: CoreStatus, applied: Configuration): boolean {
  return [applied, configuration].every((each) => {
    const named = membersOf(each).filter(({ id }) => nodeIdOf(id) === nodeIdOf(self));
    return named.length === 1 && named[0]?.id === self;
  });
}

function membersIn(core: CoreStatus, parts: StatusParts): NodeStatus['members'] {
  const { addressOf, levelsOf, sicknessOf, faultOf, now, applied, settings } = parts;
  const observers = settings?.observers ?? [];
  const matches = new Map(core.progress.map((peer) => [peer.id, peer.match]));
  if (core.role === 'leader') matches.set(core.self, core.durableIndex);
  const silences = new Map(core.progress.map((peer) => [peer.id, Math.max(0, Math.round(now - peer.contactAt))]));
  return membersOf(core.configuration).map((member) => ({
    id: nodeIdOf(member.id),
    address: addressOf(member.id) ?? member.address,
    voter: votes(member.id, core, applied),
    ...(observers.includes(nodeIdOf(member.id)) ? { observer: true } : {}),
    matchIndex: matches.get(member.id),
    ...silence(silences.get(member.id)),
    ...faultFields(sicknessOf(member.id), faultOf(member.id, core)),
    levels: levelsOf(member.id),
  }));
}

/** Absent if the node is healthy. */
export const sicknessField = (sickness: string | undefined): Pick<NodeStatus, 'sickness'> =>
  sickness === undefined ? {} : { sickness };

const faultFields = (
  sickness: Fault | undefined,
  fault: Fault | undefined,
): { readonly sickness?: string; readonly fault?: string } => ({
  ...(sickness && { sickness: describeFault(sickness) }),
  ...(fault && { fault: describeFault(fault) }),
});

/** Absent if the member was never heard. */
const silence = (ms: number | undefined): { readonly silentMs?: number } =>
  ms !== undefined && Number.isFinite(ms) ? { silentMs: ms } : {};

const policyOf = ({ hasAutoVoters, replacesDead, deadAfterMs }: MemberSettings): NodeStatus['memberPolicy'] => ({
  voters: hasAutoVoters ? 'auto' : 'manual',
  replaceDead: replacesDead,
  deadAfter: deadAfterMs,
});
