import { type NodeStatus, silentMsMax } from '../gateway/index.ts';
import { checkupOf, type Observation, type Reply, repliesIn, type Silence, silencesIn } from './observation.ts';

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
}

export interface MemberState {
  readonly id: string;
  readonly address: string;
  readonly isVoter: boolean;
  /**
   * - `stalled`: it is connected, but does not store new entries in time.
   * - `cut-off`: it answers the observer, but the leader does not hear it.
   * - `returning`: it has lost its data, and gets them again.
   * - `blank`: it has lost its data.
   * - `halted`: it answers, but is quarantined, has failed or is closed.
   */
  readonly state: 'running' | 'stalled' | 'cut-off' | 'returning' | 'blank' | 'halted' | 'down';
  /** Why it is `stalled`, as a phrase that follows its name. */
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
  if (best === undefined || clusters.length !== 1) return { ...known, members: [], leader: undefined };
  const members = onePerNode(best).map((member) => withFault(memberState(member, best, known), member));
  const leader = members.find(
    ({ id, state }) => id === best.status.leader && (state === 'running' || state === 'stalled'),
  );
  return { ...known, members, leader };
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
  contactOf(member, reply.status, checkupOf(reply)?.electionTimeoutMs) !== 'none';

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
  // Release 0.1.0 does not say whom it reaches.
  const hasLeaderView = best.role === 'leader' && best.members.some(({ levels }) => levels !== undefined);
  const isHeard = isHeardBy(source, member);
  const witness = hasLeaderView ? (isHeard ? best.nodeId : undefined) : connectedTo(id, replies);
  const named = replies.filter(({ status }) => status.nodeId === id);
  // While the leader hears the member, a blank node of that name at another address is not that member.
  const blank = named.find(({ endpoint }) => endpoint === address || !(hasLeaderView && isHeard));
  const reply = named.find(({ status }) => status.clusterId !== undefined) ?? blank;
  const silence = reply === undefined ? silences.find(({ endpoint }) => endpoint === address) : undefined;
  const known = { id, address, isVoter, reply, silence, witness };
  if (reply === undefined) {
    // A follower names its leader for a moment after that has died.
    const isFollowed = id === best.leader && (silence?.cause !== 'refused' || best.levels === undefined);
    return { ...known, state: witness !== undefined || isFollowed ? 'running' : 'down' };
  }
  if (reply.status.role === 'blank') return { ...known, state: 'blank' };
  if (isHalted(reply.status)) return { ...known, state: 'halted' };
  if (isHeard || !hasLeaderView) return { ...known, state: 'running' };
  const hasSuccessor = best.members.filter((each) => each.id === id).length > 1;
  return { ...known, state: hasSuccessor ? 'returning' : 'cut-off' };
}

/** The nodes judge who works. What a member says of itself is more exact than what the leader sees of it. */
function withFault(member: MemberState, listed: ListedMember): MemberState {
  const fault = (member.reply && ownFault(member.reply.status)) ?? listed.fault;
  return member.state === 'running' && fault !== undefined ? { ...member, state: 'stalled', fault } : member;
}

function ownFault({ nodeId, members, sickness }: NodeStatus): string | undefined {
  // Release 0.4.0 reports a hanging disk only in these words.
  if (sickness?.startsWith('waits for its disk') === true) return sickness;
  return members.find(({ id, levels }) => id === nodeId && levels !== undefined)?.fault;
}

const connectedTo = (nodeId: string, replies: readonly Reply[]): string | undefined =>
  replies.find(({ status }) => status.members.some(({ id, levels }) => id === nodeId && levels !== undefined))?.status
    .nodeId;
