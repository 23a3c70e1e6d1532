import {
  type NodeStatus,
  type PeerRefusal,
  type SicknessCause,
  sicknessCauseIn,
  silentMsMax,
} from '../gateway/index.ts';
import { type Observation, type Reply, repliesIn, type Silence, silencesIn } from './observation.ts';

type ListedMember = NodeStatus['members'][number];

/** What the answers say together. The rules start from it, so that all of them count the same members as running. */
export interface ClusterState extends Observation {
  /** One for each node, although several endpoints may lead to it. */
  readonly replies: readonly Reply[];
  readonly silences: readonly Silence[];
  /** The replies by cluster. Those of blank nodes belong to none. */
  readonly clusters: readonly (readonly Reply[])[];
  /** Empty unless the replies are of exactly one cluster. */
  readonly members: readonly MemberState[];
  readonly leader: MemberState | undefined;
  /** A fleet admits new nodes and replaces lost ones by itself. */
  readonly isFleet: boolean;
  /** Refused handshakes between members, unless the state of one side explains them. */
  readonly refusals: readonly Refusal[];
}

export interface Refusal extends PeerRefusal {
  /** The node that has told of it. */
  readonly reporter: string;
}

export interface MemberState {
  readonly id: string;
  readonly address: string;
  readonly isVoter: boolean;
  /**
   * - `stalled`: it is connected, but does not store new entries in time.
   * - `cut-off`: it answers the observer, but the leader does not hear it.
   * - `returning`: it has lost its data, and gets them again.
   * - `reverted`: it lacks entries that it has acknowledged to the leader.
   * - `blank`: it runs without its data.
   * - `halted`: it runs, but is quarantined, has failed or is closed.
   * - `down`: nobody hears it. It may still run, even in a majority that the observer cannot see.
   */
  readonly state: 'running' | 'stalled' | 'cut-off' | 'returning' | 'reverted' | 'blank' | 'halted' | 'down';
  /** Why it is `stalled`, or `down` although it is connected, as a phrase that follows its name. */
  readonly fault?: string;
  readonly reply: Reply | undefined;
  /** Set if it has no reply although it was asked at its address. */
  readonly silence: Silence | undefined;
  /** A node that reaches it. Its address may be valid only inside its network, while the observer uses a tunnel. */
  readonly witness: string | undefined;
}

export function stateOf(observation: Observation): ClusterState {
  const replies = distinct(repliesIn(observation.answers));
  const silences = silencesIn(observation.answers);
  const clusterIds = new Set(replies.flatMap(({ status }) => status.clusterId ?? []));
  const clusters = [...clusterIds].map((id) => replies.filter(({ status }) => status.clusterId === id));
  const isFleet = replies.some(({ status }) => status.founders !== undefined);
  const known = { ...observation, replies, silences, clusters, isFleet };
  const informed = replies.filter(({ status }) => status.role !== 'blank' && status.members.length > 0);
  const [best] = informed.toSorted(byKnowledge);
  if (best === undefined || clusters.length !== 1) return { ...known, members: [], leader: undefined, refusals: [] };
  const members = onePerNode(best).map((member) => withFault(memberState(member, best, known), member));
  const leader = members.find(
    ({ id, state }) => id === best.status.leader && (state === 'running' || state === 'stalled'),
  );
  return { ...known, members, leader, refusals: refusalsAmong(members) };
}

/** A refusal that concerns this member, whichever side has told of it. */
export const refusalOf = ({ id }: MemberState, { refusals }: ClusterState): Refusal | undefined =>
  refusals.find(({ nodeId, reporter }) => nodeId === id || reporter === id);

export const sicknessCauseOf = (reply: Reply): SicknessCause | undefined =>
  reply.checkup?.sicknessCause ?? sicknessCauseIn(reply.status.sickness);

/** Whether a leader and a majority are seen to work. Only then can the disk of another member be given up. */
export function hasWorkingMajority({ members, leader }: ClusterState): boolean {
  const voters = members.filter(({ isVoter }) => isVoter);
  return leader !== undefined && 2 * voters.filter(({ state }) => state === 'running').length > voters.length;
}

function refusalsAmong(members: readonly MemberState[]): readonly Refusal[] {
  const unexplained = members.filter(({ state }) => state !== 'blank' && state !== 'halted' && state !== 'returning');
  return unexplained.flatMap(({ id: reporter, reply }) =>
    (reply?.checkup?.refusals ?? [])
      .filter(({ nodeId }) => unexplained.some(({ id }) => id === nodeId))
      .map((refusal) => ({ ...refusal, reporter })),
  );
}

/** The leader hears of all members. Another node only knows to which of them it is connected, even if they hang. */
export function contactOf(
  member: ListedMember,
  { nodeId, leader }: NodeStatus,
  electionTimeoutMs = 0,
): 'answers' | 'connected' | 'none' {
  if (member.id === nodeId || member.id === leader) return 'answers';
  if (member.levels === undefined) return 'none';
  if (nodeId !== leader) return 'connected';
  const { silentMs = Number.POSITIVE_INFINITY } = member;
  return silentMs <= silentMsMax(electionTimeoutMs) ? 'answers' : 'none';
}

const isHeardBy = (reply: Reply, member: ListedMember): boolean =>
  contactOf(member, reply.status, reply.checkup?.electionTimeoutMs) !== 'none';

export const isHalted = ({ role }: NodeStatus): boolean =>
  role === 'quarantined' || role === 'failed' || role === 'stopped';

/** Separate clusters of one node each often have the same node id. So do a member and its blank successor. */
function distinct(replies: readonly Reply[]): readonly Reply[] {
  const keyOf = ({ status }: Reply): string => `${status.clusterId} ${status.nodeId}`;
  return replies.filter((reply, at) => replies.findIndex((other) => keyOf(other) === keyOf(reply)) === at);
}

/** First the leader of the latest term that has one, then its followers, then the node with the longest log. */
function byKnowledge({ status: one }: Reply, { status: other }: Reply): number {
  const ledTerm = ({ leader, term }: NodeStatus): number => (leader === undefined ? -1 : term);
  const leads = ({ role }: NodeStatus): number => Number(role === 'leader');
  return ledTerm(other) - ledTerm(one) || leads(other) - leads(one) || other.commitIndex - one.commitIndex;
}

/** While a node is replaced, it is a member with its lost and with its new data. The one that can vote now counts. */
function onePerNode(reply: Reply): readonly ListedMember[] {
  const rank = (member: ListedMember): number => (member.voter ? 2 : 0) + Number(isHeardBy(reply, member));
  const best = new Map<string, ListedMember>();
  for (const member of reply.status.members) {
    const other = best.get(member.id);
    if (other === undefined || rank(member) > rank(other)) best.set(member.id, member);
  }
  return [...best.values()];
}

function memberState(
  member: ListedMember,
  source: Reply,
  { replies, silences }: Pick<ClusterState, 'replies' | 'silences'>,
): MemberState {
  const best = source.status;
  const { id, address, voter: isVoter } = member;
  // A leader that has removed itself may list no member that it reaches.
  const hasLeaderView = best.role === 'leader' && best.members.some(({ levels }) => levels !== undefined);
  const isHeard = isHeardBy(source, member);
  const witness = hasLeaderView ? (isHeard ? best.nodeId : undefined) : connectedTo(id, replies);
  const named = replies.filter(({ status }) => status.nodeId === id);
  // While the leader hears the member, a blank node of that name at another address is not that member.
  const blank = named.find(({ endpoint }) => endpoint === address || !(hasLeaderView && isHeard));
  const reply = named.find(({ status }) => status.clusterId !== undefined) ?? blank;
  const silence = reply === undefined ? silences.find(({ endpoint }) => endpoint === address) : undefined;
  const known = { id, address, isVoter, reply, silence, witness };
  if (reply?.status.role === 'blank') return { ...known, state: 'blank' };
  if (reply !== undefined && isHalted(reply.status)) return { ...known, state: 'halted' };
  const hasSuccessor = best.members.filter((each) => each.id === id).length > 1;
  if (!hasSuccessor && source.checkup?.revertedMembers?.includes(id) === true) return { ...known, state: 'reverted' };
  if (reply === undefined) {
    const state = stateWithoutReply(known, best);
    return { ...known, state: state === 'down' ? (stateInHandshakes(known, replies) ?? state) : state };
  }
  if (isHeard || !hasLeaderView) return { ...known, state: 'running' };
  return { ...known, state: hasSuccessor ? 'returning' : 'cut-off' };
}

function stateWithoutReply({ id, silence, witness }: Omit<MemberState, 'state'>, best: NodeStatus): 'running' | 'down' {
  // Connections to a process that hangs stay open for a while.
  if (best.leader === undefined && silence?.cause === 'timeout') return 'down';
  // A follower names its leader for a moment after that has died.
  const isFollowed = id === best.leader && silence?.cause !== 'refused';
  return witness !== undefined || isFollowed ? 'running' : 'down';
}

/** What its peers have learned of a member that has not answered the observer, unless its process has just ended. */
function stateInHandshakes(
  { id, silence }: Omit<MemberState, 'state'>,
  replies: readonly Reply[],
): 'blank' | 'halted' | undefined {
  if (silence?.cause === 'refused') return undefined;
  const refusals = replies
    .flatMap(({ status, checkup }) => (status.role === 'blank' ? [] : (checkup?.refusals ?? [])))
    .filter(({ nodeId }) => nodeId === id);
  if (refusals.some(({ code, isBlank }) => code === 'OTHER_INCARNATION' && isBlank === true)) return 'blank';
  return refusals.some(({ code, by }) => code === 'QUARANTINED' && by === 'peer') ? 'halted' : undefined;
}

/** The nodes judge who works. What a member says of itself is more exact than what the leader sees of it. */
function withFault(member: MemberState, listed: ListedMember): MemberState {
  const fault = (member.reply && ownFault(member.reply)) ?? listed.fault;
  if (fault === undefined) return member;
  if (member.state === 'running') return { ...member, state: 'stalled', fault };
  return member.state === 'down' && listed.levels !== undefined ? { ...member, fault } : member;
}

function ownFault(reply: Reply): string | undefined {
  const { nodeId, members, sickness } = reply.status;
  if (sicknessCauseOf(reply) === 'hanging-disk') return sickness;
  return members.find(({ id, levels }) => id === nodeId && levels !== undefined)?.fault;
}

const connectedTo = (nodeId: string, replies: readonly Reply[]): string | undefined =>
  replies.find(({ status }) => status.members.some(({ id, levels }) => id === nodeId && levels !== undefined))?.status
    .nodeId;
