import {
  type ClusterState,
  contactOf,
  diagnose,
  type Finding,
  haltOf,
  isHalted,
  type Silence,
  stateOf,
  summaryOf,
} from '../diagnosis/index.ts';
import type { Checkup, NodeStatus } from '../gateway/index.ts';
import type { Health, Member } from './answers.ts';

/** The members, and whether they answer, as far as this node can know. `stored`: see `StatusWatch`. */
export function membersOf(status: NodeStatus, stored: ReadonlyMap<string, number>): readonly Member[] {
  const { leader, members } = status;
  const newest = Math.max(0, ...members.map(({ matchIndex = 0 }) => matchIndex));
  return members.map((member) => {
    const contact = contactOf(member, status);
    // A leader begins with 0 for every member.
    const isUnheard = member.matchIndex === 0 && contact === 'none';
    const index = isUnheard ? stored.get(member.id) : member.matchIndex;
    return {
      id: member.id,
      address: member.address,
      role:
        member.id === leader ? 'leader' : member.voter ? 'voter' : member.observer === true ? 'observer' : 'standby',
      contact,
      behind: index === undefined ? null : Math.max(0, newest - index),
      isBehindAtMost: isUnheard,
    };
  });
}

/** What the node has told beside its status. */
interface NodeAccount {
  readonly checkup?: Checkup | undefined;
  /** Set while the node starts: why it cannot serve yet. */
  readonly startWait?: string | undefined;
}

/** Whether something is wrong whose cause a checkup may tell. A healthy node is spared the question. */
export const needsCheckup = (status: NodeStatus): boolean =>
  status.leader === undefined ||
  status.sickness !== undefined ||
  status.members.some(
    (member) => (member.fault ?? member.sickness) !== undefined || contactOf(member, status) === 'none',
  );

/** What tells why a member is missing or sick. The rest is for `doctor`: it would come and go with `needsCheckup`. */
function causesIn({ electionTimeoutMs, sicknessCause, revertedMembers, refusals }: Checkup): Checkup {
  return { electionTimeoutMs, sicknessCause, revertedMembers, refusals, failedSnapshots: [] };
}

/** What `status` would find at the addresses of the members that refuse the connections of this node. */
const silencesOf = ({ members, role }: NodeStatus, checkup: Checkup | undefined): readonly Silence[] =>
  (role === 'blank' ? [] : members)
    .filter(({ id, levels }) => levels === undefined && checkup?.notListening?.includes(id) === true)
    .map(({ address }) => ({ endpoint: address, error: 'nobody listens there', cause: 'refused' }));

/**
 * Says in one sentence whether locks are granted, and adds the other findings that follow from the answer of this one
 * node. `leaderlessMs`: for how long it has known no leader.
 */
export function healthOf(status: NodeStatus, leaderlessMs: number, { checkup, startWait }: NodeAccount = {}): Health {
  const { nodeId, role, reason } = status;
  if (isHalted(status)) {
    const why = reason === undefined ? '' : `${reason.replace(/\.$/, '')}. `;
    const sentence = `Node ${nodeId} ${haltOf(role)}, so this page cannot see the cluster.`;
    return { level: 'bad', sentence, detail: `${why}${askAnother}`, remarks: [] };
  }
  const reply = { endpoint: 'this page', status, checkup: checkup && causesIn(checkup) };
  const health = healthIn(stateOf({ answers: [reply, ...silencesOf(status, checkup)], leaderlessMs }), nodeId);
  const wait = role === 'blank' && reason !== undefined ? `node ${nodeId} ${reason}` : startWait;
  if (wait === undefined) return health;
  const why = sentenceOf(wait, [nodeId]);
  if (health.level === 'bad') return { ...health, remarks: [why, ...health.remarks] };
  return { ...health, level: 'bad', sentence: `Node ${nodeId} is not ready yet.`, detail: why };
}

function healthIn(state: ClusterState, nodeId: string): Health {
  const findings = diagnose(state);
  const asSentence = (text: string): string => sentenceOf(text, [nodeId, ...state.members.map(({ id }) => id)]);
  const remarkOn = ({ message, remedy }: Finding): string => `${asSentence(message)} ${asSentence(remedy)}`;
  const error = findings.find(({ severity }) => severity === 'error');
  const warnings = findings.filter(({ severity }) => severity === 'warning');
  if (error === undefined) {
    const isAlone = state.members.filter(({ isVoter }) => isVoter).length === 1;
    const isWell = warnings.every(({ check }) => check === 'spare' && isAlone);
    const sentence = asSentence(summaryOf(state));
    return { level: isWell ? 'good' : 'warning', sentence, detail: '', remarks: warnings.map(remarkOn) };
  }
  const mayBeCutOff = state.leader === undefined && state.members.length > 1;
  const vantage = ` Seen from node ${nodeId}. If only ${nodeId} is cut off, the others continue without it.`;
  return {
    level: 'bad',
    sentence: asSentence(error.brief ?? error.message),
    detail: `${asSentence(error.remedy)}${mayBeCutOff ? vantage : ''}`,
    remarks: warnings.filter((warning) => error.check !== 'majority' || !isOnSilence(warning, state)).map(remarkOn),
  };
}

/** A finding on the majority says this much already. */
const isOnSilence = ({ check, nodeId }: Finding, { members }: ClusterState): boolean =>
  check === 'member' && members.some(({ id, state }) => id === nodeId && state === 'down');

const askAnother = 'Run "holdfast doctor" with the address of another node: it says what to do.';

/** A node id keeps its case. */
function sentenceOf(text: string, nodeIds: readonly string[]): string {
  const isName = nodeIds.includes(text.split(/[ ,]/, 1)[0] ?? '');
  return `${isName ? text : text.charAt(0).toUpperCase() + text.slice(1)}.`;
}
