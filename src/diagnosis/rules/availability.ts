import { type ClusterState, isHalted, type MemberState, refusalOf } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import { isDistrust, type Reply } from '../observation.ts';
import { findData, listOf, lookAt, mendCredentials, numberWord, startAgain, withoutData } from '../wording.ts';
import { unseenFounders } from './endpoints.ts';
import { refusalRemedy } from './links.ts';

/** An election takes one or two seconds. If there is no leader for longer, members cannot reach each other. */
const electionMsMax = 5_000;

/** Whether the cluster grants locks, and whether it would after one more failure. */
export function availability(state: ClusterState): readonly Finding[] {
  const { replies, clusters, members, leader } = state;
  if (replies.length === 0 || clusters.length > 1) return [];
  if (members.length === 0) return [withoutMembers(replies)];
  const votes = votesIn(state);
  if (votes.spare < 0) return [withoutMajority(votes, state)];
  if (leader === undefined) return [withoutLeader(votes, state)];
  const isSealed = replies.some(({ status }) => status.isSealed === true && status.leader === leader.id);
  return [
    ...(isSealed ? [sealed] : []),
    ...(leader.reply?.status.isDiskLow === true ? [fullLeader(leader.reply, votes)] : []),
    ...(votes.spare === 0 ? [withoutSpare(votes)] : []),
  ];
}

/** One sentence on a cluster that has a leader: how many members answer, and how many may still fail. */
export function summaryOf(state: ClusterState): string {
  const { voters, missing, spare, noun } = votesIn(state);
  const { leader } = state;
  if (voters.length === 1) return `the only ${noun}, ${leader?.id}, answers`;
  const verb = missing.some(isStalled) ? 'work' : leader?.reply === undefined ? 'are connected' : 'answer';
  const start = `${voters.length - missing.length} of ${voters.length} ${noun}s ${verb}, ${leader?.id} leads`;
  const more = missing.length === 0 ? '' : 'further ';
  return `${start}; the cluster survives ${spare > 0 ? numberWord(spare) : 'no'} ${more}${spare > 1 ? 'failures' : 'failure'}`;
}

interface Votes {
  readonly voters: readonly MemberState[];
  /** The voters that do not take part. */
  readonly missing: readonly MemberState[];
  /** How many are a majority. */
  readonly needed: number;
  /** How many more may fail. Negative without a majority. */
  readonly spare: number;
  /** What the voters are called: all members, or only some of them. */
  readonly noun: 'member' | 'voter';
}

function votesIn({ members, leader }: ClusterState): Votes {
  const voters = members.filter(({ isVoter }) => isVoter);
  const missing = voters.filter(({ state }) => state !== 'running');
  const needed = Math.floor(voters.length / 2) + 1;
  const seen = voters.length - missing.length - needed;
  const atBest = voters.length - missing.filter(isStalled).length - needed;
  // A leader without a majority steps down, so one that was not asked may reach voters that its followers do not.
  const spare = leader !== undefined && leader.reply === undefined ? Math.max(Math.min(0, atBest), seen) : seen;
  return { voters, missing, needed, spare, noun: voters.length === members.length ? 'member' : 'voter' };
}

const isStalled = ({ state }: MemberState): boolean => state === 'stalled';

const idsOf = (members: readonly MemberState[]): string => listOf(members.map(({ id }) => id));

function withoutMajority(votes: Votes, state: ClusterState): Finding {
  const { voters, missing, needed, spare } = votes;
  const [run, answer] = missing.some((member) => member.state !== 'down' || member.reply !== undefined)
    ? ['work', 'work']
    : ['run', 'answer'];
  const count = `${voters.length - missing.length} of ${voters.length} voters ${run}, and ${needed} are needed`;
  const silent = `${idsOf(missing)} ${missing.length === 1 ? 'does' : 'do'} not ${answer}`;
  const stop = `nothing is granted until ${backAgain(missing.length, -spare)}`;
  return {
    check: 'majority',
    severity: 'error',
    message: `${verdictOnGrants(votes)} ${count}`,
    remedy: majorityRemedy(votes, state),
    brief: `${silent}: ${unseenIn(votes).length < needed ? stop : cannotTell}`,
  };
}

const cannotTell = 'cannot tell whether locks are granted';

/** The voters that have not told their status and may work. If they are a majority, they may have a leader of their own. */
const unseenIn = ({ voters }: Votes): readonly MemberState[] =>
  voters.filter(({ state, reply }) => reply === undefined && (state === 'down' || state === 'running'));

/** A firewall can refuse connections as if the voters had ended. */
function verdictOnGrants(votes: Votes): string {
  const unseen = unseenIn(votes);
  if (unseen.length < votes.needed) return 'nothing is granted:';
  return unseen.every(({ silence }) => silence?.cause === 'refused')
    ? `nothing is granted, unless a firewall hides ${idsOf(unseen)}:`
    : `${cannotTell}, because ${idsOf(unseen)} cannot be checked. As seen from here,`;
}

function backAgain(missing: number, needed: number): string {
  if (missing === 1) return 'it is back';
  if (needed === missing) return 'they are back';
  return `${numberWord(needed)} of them ${needed === 1 ? 'is' : 'are'} back`;
}

/**
 * A new cluster beside a running majority would grant the same locks. Silence does not rule that out, and neither does a
 * refused connection, which may come from a firewall. So only the voters' own word that their data is gone counts.
 */
function majorityRemedy({ voters, missing, needed }: Votes, state: ClusterState): string {
  const lost = missing.filter(hasNoData);
  const isLed = state.replies.some(({ status }) => status.leader !== undefined);
  if (isLed || voters.length - lost.length >= needed) {
    const steps = `${stepsToReturn(missing, state)}${state.isFleet ? `. ${unseenFounders}` : ''}`;
    const section = missing.every(isStalled) ? 'Most disks are slow or paused' : 'Most nodes are down';
    return `${steps}. Keep all disks, and see "${section}" in docs/troubleshooting.md`;
  }
  const search = findData(idsOf(lost));
  const steps = state.isFleet ? `${stopFleet}. Then ${search}` : `${search}. "holdfast replace" needs a majority`;
  return `too few voters have their data: ${steps}. If no disk comes back, ${beginAnew}`;
}

/** A node that answers at another address may only have the same name as the member. */
const hasNoData = ({ reply, address }: MemberState): boolean =>
  reply?.endpoint === address && (reply.status.role === 'blank' || reply.status.role === 'quarantined');

function stepsToReturn(members: readonly MemberState[], state: ClusterState): string {
  const steps = members.map((member) => stepFor(member, state));
  return [...new Set(steps)].map((step) => step(idsOf(members.filter((_, at) => steps[at] === step)))).join('; ');
}

function stepFor(member: MemberState, state: ClusterState): (nodes: string) => string {
  if (isStalled(member)) return checkDisks;
  if (member.state === 'blank') return findData;
  if (isDistrust(member.silence)) return mendCredentials;
  if (member.state !== 'down' || refusalOf(member, state) !== undefined) return seeFindings;
  return member.silence?.cause === 'refused' ? startAgain : lookAt;
}

const checkDisks = (nodes: string): string => `check the disks and links of ${nodes}`;
const seeFindings = (nodes: string): string => `see the findings on ${nodes}`;

/** The first step of the recovery, which cannot wait for the search. */
const stopFleet =
  'the other members may move their data to quarantine/ after two minutes. So save those that have no volume with ' +
  '"holdfast backup FILE --local --endpoints ADDRESS", keep the files outside the containers, ' +
  'and stop all processes of the fleet now';

const beginAnew =
  'make sure that the lost nodes have stopped and are not just cut off. Then start a new cluster with the data that is ' +
  'left: see "The majority is lost" in docs/backup.md';

function withoutLeader(votes: Votes, { leaderlessMs, refusals: [refusal] }: ClusterState): Finding {
  const { voters, needed, noun } = votes;
  const isRecent = leaderlessMs === undefined || leaderlessMs <= electionMsMax;
  const step = refusal !== undefined ? refusalRemedy(refusal) : 'check the network between the nodes, and their logs';
  const remedy = isRecent ? `elections usually take one or two seconds. If it lasts, ${step}` : step;
  const found = { check: 'grants', severity: 'error', remedy } as const;
  const unseen = unseenIn(votes);
  if (unseen.length >= needed) {
    const message = `${cannotTell}: no leader is known, and ${idsOf(unseen)} cannot be checked`;
    return { ...found, message, brief: `no leader is known: ${cannotTell}` };
  }
  const brief = isRecent
    ? `the ${noun}s elect a leader: nothing is granted until then`
    : `there is no leader: nothing is granted until ${numberWord(needed)} of ${idsOf(voters)} reach each other`;
  return { ...found, message: 'nothing is granted at the moment: a majority is running, but has no leader', brief };
}

const sealed: Finding = {
  check: 'grants',
  severity: 'error',
  message: 'nothing is granted, because the cluster is sealed',
  remedy:
    'make sure that no former cluster still serves the same applications. Then run "holdfast restore" to fill it from a backup, or "holdfast unseal" to start empty',
  brief: 'the cluster is sealed: nothing is granted until it is opened',
};

const fullLeader = (leader: Reply, { voters }: Votes): Finding => ({
  ...about(leader),
  check: 'grants',
  severity: 'error',
  message: `nothing is granted, because the disk of the leader ${leader.status.nodeId} is almost full`,
  remedy: `free space on its disk, outside of the data directory${voters.length > 1 ? '. Another voter takes over if it has room' : ''}`,
});

function withoutSpare({ voters, missing }: Votes): Finding {
  const found = { check: 'spare', severity: 'warning' } as const;
  if (missing.length > 0) {
    const message = `no failure to spare: grants stop if one more voter fails, in addition to ${idsOf(missing)}`;
    return { ...found, message, remedy: `bring ${idsOf(missing)} back before you stop or restart any other node` };
  }
  const cause = voters.length === 1 ? `the only voter, ${idsOf(voters)},` : 'one of the two voters';
  const section = voters.length === 1 ? 'From one node to three' : 'Adding nodes';
  return {
    ...found,
    isSetUp: true,
    message: `no failure to spare: if ${cause} fails, nothing is granted until it is back`,
    remedy: `if that matters, run three voters on different machines: see "${section}" in docs/administration.md`,
  };
}

/** Whether members have told this blank node that they know it with other data. */
const hasLostData = ({ status, checkup }: Reply): boolean =>
  status.role === 'blank' &&
  (checkup?.refusals ?? []).some(({ by, code }) => by === 'peer' && code === 'OTHER_INCARNATION');

/** All nodes that answer are blank or halted. */
function withoutMembers(replies: readonly Reply[]): Finding {
  const states = replies.map((reply) => {
    const { nodeId, role, reason } = reply.status;
    return `${nodeId} ${hasLostData(reply) ? withoutData : `is ${role}`}${reason === undefined ? '' : `: ${reason}`}`;
  });
  const message = `no member of a cluster answers: ${states.join('; ')}`;
  const found = { check: 'grants', severity: 'error', message } as const;
  const lost = replies.find(hasLostData)?.status.nodeId;
  if (lost !== undefined) {
    const remedy = `${findData(lost)}. If the data is lost, "holdfast doctor" with the address of another node says what to do`;
    return { ...found, remedy, brief: `node ${lost} ${withoutData}` };
  }
  const isAnyHalted = replies.some(({ status }) => isHalted(status));
  return {
    ...found,
    remedy: isAnyHalted
      ? 'see its log, and run "holdfast status" with the address of another node if there is one'
      : 'if a node is running but does not answer the others, compare its listen address with its entry in members or founders, and check the firewall. A blank node cannot tell whether a cluster runs elsewhere, but "holdfast status" with the addresses of all members can. If it had data, check the path and the volume of its data directory',
    brief: `node ${replies[0]?.status.nodeId} ${isAnyHalted ? 'takes no part in its cluster' : 'belongs to no cluster yet'}`,
  };
}
