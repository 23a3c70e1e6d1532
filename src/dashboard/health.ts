import type { NodeStatus } from '../gateway/index.ts';
import type { Health, Member } from './answers.ts';

/** A member that the leader has not heard for this long does not answer, in milliseconds. Heartbeats come every 100 ms. */
const silentMsMax = 3_000;

/** An election takes one or two seconds. If there is no leader for longer, members cannot reach each other. */
const electionMsMax = 5_000;

/** The members, and whether they answer, as far as this node can know. */
export function membersOf({ nodeId, leader, members }: NodeStatus): readonly Member[] {
  const newest = Math.max(0, ...members.map(({ matchIndex = 0 }) => matchIndex));
  return members.map((member) => ({
    id: member.id,
    address: member.address,
    role: member.id === leader ? 'leader' : member.voter ? 'voter' : member.observer === true ? 'observer' : 'standby',
    contact: member.id === nodeId || member.id === leader ? 'answers' : contactOf(member, nodeId === leader),
    behind: member.matchIndex === undefined ? null : newest - member.matchIndex,
  }));
}

/** The leader hears of all members. Another node only knows to which of them it is connected. */
function contactOf({ silentMs, levels }: NodeStatus['members'][number], isLeader: boolean): Member['contact'] {
  if (levels === undefined) return 'none';
  if (!isLeader) return 'connected';
  return silentMs !== undefined && silentMs <= silentMsMax ? 'answers' : 'none';
}

/**
 * Says in one sentence whether locks are granted, and how many members may still fail. `leaderlessMs`: for how long this
 * node has known no leader.
 */
export function healthOf(status: NodeStatus, leaderlessMs: number): Health {
  const { nodeId, role, reason = '', leader } = status;
  if (role === 'quarantined' || role === 'failed' || role === 'stopped') {
    const state = role === 'quarantined' ? 'is in quarantine' : role === 'failed' ? 'has failed' : 'is closed';
    const why = reason === '' ? '' : `${reason.replace(/\.$/, '')}. `;
    return bad(`Node ${nodeId} ${state}, so this page cannot see the cluster.`, `${why}${askAnother}`);
  }
  if (role === 'blank') {
    return bad(
      `Node ${nodeId} belongs to no cluster yet.`,
      'It waits for the other first members, or to be admitted. "holdfast status" says which.',
    );
  }
  if (leader !== undefined && status.isSealed === true) {
    const next = 'Run "holdfast restore" to fill it from a backup, or "holdfast unseal" to begin empty.';
    return bad('The cluster is sealed: nothing is granted until it is opened.', next);
  }
  const members = onePerNode(membersOf(status));
  const voters = members.filter(isVoter);
  const view = { nodeId, voters, noun: voters.length === members.length ? 'member' : 'voter' };
  return leader === undefined ? withoutLeader(view, leaderlessMs) : withLeader(view, leader);
}

const isVoter = ({ role }: Member): boolean => role === 'leader' || role === 'voter';

/** While a node is replaced, it is a member with its lost and with its new data. The one that can vote now counts. */
function onePerNode(members: readonly Member[]): readonly Member[] {
  const rank = (member: Member): number => (isVoter(member) ? 2 : 0) + (member.contact === 'none' ? 0 : 1);
  const best = new Map<string, Member>();
  for (const member of members) {
    const other = best.get(member.id);
    if (other === undefined || rank(member) > rank(other)) best.set(member.id, member);
  }
  return [...best.values()];
}

const askAnother = 'Run "holdfast status" with the address of another node: it says what to do.';

interface View {
  readonly nodeId: string;
  readonly voters: readonly Member[];
  /** What the voters are called: all members, or only some of them. */
  readonly noun: string;
}

function withLeader({ nodeId, voters, noun }: View, leader: string): Health {
  if (voters.length === 1) {
    const detail = 'If it fails, nothing is granted until it is back.';
    return { level: 'good', sentence: `The only ${noun}, ${leader}, answers.`, detail };
  }
  const silent = voters.filter(({ contact }) => contact === 'none').map(({ id }) => id);
  const present = voters.length - silent.length;
  const spare = present - majorityOf(voters);
  const verb = nodeId === leader ? 'answer' : 'are connected';
  const start = `${present} of ${voters.length} ${noun}s ${verb}, ${leader} leads`;
  if (silent.length === 0) {
    return { level: spare > 0 ? 'good' : 'warning', sentence: `${start}; ${numberWord(spare)} may fail.`, detail: '' };
  }
  const end = spare > 0 ? `${numberWord(spare)} more may fail` : 'no other may fail';
  return {
    level: 'warning',
    sentence: `${start}; ${end}.`,
    detail: `${namesOf(silent)} ${doNotAnswer(silent)}. ${restart(silent)}`,
  };
}

function withoutLeader({ nodeId, voters, noun }: View, leaderlessMs: number): Health {
  const silent = voters.filter(({ contact }) => contact === 'none').map(({ id }) => id);
  const missing = majorityOf(voters) - (voters.length - silent.length);
  const cutOff = `Seen from node ${nodeId}. If only ${nodeId} is cut off, the others continue without it.`;
  if (missing > 0) {
    return bad(
      `${namesOf(silent)} ${doNotAnswer(silent)}: nothing is granted until ${backAgain(silent, missing)}.`,
      `${restart(silent)} ${cutOff}`,
    );
  }
  if (leaderlessMs <= electionMsMax) {
    return bad(`The ${noun}s elect a leader: nothing is granted until then.`, 'This usually takes one or two seconds.');
  }
  const names = namesOf(voters.map(({ id }) => id));
  const needed = numberWord(majorityOf(voters));
  return bad(
    `There is no leader: nothing is granted until ${needed} of ${names} reach each other.`,
    `Check the network between them, and their logs. ${cutOff}`,
  );
}

const bad = (sentence: string, detail: string): Health => ({ level: 'bad', sentence, detail });

const restart = (silent: readonly string[]): string =>
  `Start or reconnect ${silent.length === 1 ? 'it' : 'them'}; if a disk is lost, "holdfast status" says what to do.`;

function backAgain(silent: readonly string[], missing: number): string {
  if (silent.length === 1) return 'it is back';
  if (missing === silent.length) return 'they are back';
  return `${numberWord(missing)} of them ${missing === 1 ? 'is' : 'are'} back`;
}

const majorityOf = (voters: readonly Member[]): number => Math.floor(voters.length / 2) + 1;

const doNotAnswer = (names: readonly string[]): string => (names.length === 1 ? 'does not answer' : 'do not answer');

const namesOf = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

const numberWord = (count: number): string => ['none', 'one', 'two', 'three', 'four', 'five'][count] ?? String(count);
