import type { SicknessCause } from '../../gateway/index.ts';
import {
  type ClusterState,
  hasWorkingMajority,
  isHalted,
  type MemberState,
  refusalOf,
  sicknessCauseOf,
} from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import { isDistrust, type Reply, reasonOf } from '../observation.ts';
import { findData, haltOf, lookAt, mendCredentials, startAgain, withoutData } from '../wording.ts';
import { refusalRemedy } from './links.ts';

const warning = { check: 'member', severity: 'warning' } as const;

const sicknessRemedies: Readonly<Record<SicknessCause, string>> = {
  disk: 'check its disk, and what else writes to it',
  'hanging-disk': 'check its disk',
  'full-disk': 'free space on its disk, outside of the data directory',
  loop: 'check the load and the CPU limit of its machine, and what blocks its process',
  links: 'check the network and the other voters, because the delay can arise in either',
  'unreachable-leader': 'check the address of the leader, the firewall and the certificates',
};

function sicknessRemedy(reply: Reply | undefined): string {
  const cause = reply && sicknessCauseOf(reply);
  const step = cause === undefined ? 'check its machine and its links' : sicknessRemedies[cause];
  return `${step}: see "A node is sick" in docs/troubleshooting.md`;
}

/** Nodes that are down, sick, without their data, or out of the observer's reach. */
export function members(state: ClusterState): readonly Finding[] {
  const isMember = (reply: Reply): boolean => state.members.some((member) => member.reply === reply);
  const outsiders = state.members.length === 0 ? [] : state.replies.filter((reply) => !isMember(reply));
  return [
    ...state.members.flatMap((member) => absence(member, state) ?? []),
    ...state.replies.filter(({ status }) => isHalted(status)).map((reply) => halted(reply, state)),
    ...outsiders.filter(({ status }) => !isHalted(status)).map((reply) => outsider(reply, state)),
    ...sickNodes(state),
  ];
}

function absence(member: MemberState, state: ClusterState): Finding | undefined {
  const { id: nodeId, reply } = member;
  const found = { ...warning, nodeId, reply };
  switch (member.state) {
    case 'running':
      return outOfReach(member);
    case 'stalled':
      return {
        ...found,
        message: `${nodeId} ${member.fault}`,
        remedy: sicknessRemedy(reply),
        brief: `sick: it ${member.fault}`,
      };
    case 'down':
      return down(member, state);
    case 'blank':
      return {
        ...found,
        message: `${nodeId} ${withoutData}`,
        remedy: refill(nodeId, state),
        brief: `it ${withoutData}`,
      };
    case 'reverted': {
      const message = `${nodeId} has lost entries that it had stored: it was started from an old copy, or its disk drops synced writes`;
      return { ...found, message, remedy: replaceDisk(state), brief: 'its data is old' };
    }
    case 'returning': {
      const message = `${nodeId} is receiving its data again, and does not vote yet`;
      return { ...found, message, remedy: 'wait, and do not restart any other node', brief: 'it is being replaced' };
    }
    case 'cut-off': {
      const message = `${nodeId} runs, but the leader does not hear it`;
      const refusal = refusalOf(member, state);
      const remedy =
        refusal !== undefined
          ? refusalRemedy(refusal)
          : `check its log, the network between the nodes, and that they can reach it at ${member.address}`;
      return { ...found, message, remedy, brief: 'the leader does not hear it' };
    }
    case 'halted':
      // One that answers has a finding with its own reason.
      if (reply !== undefined) return undefined;
      return { ...found, message: `${nodeId} ${haltOf('quarantined')}`, remedy: replaceDisk(state) };
    default:
      return member.state satisfies never;
  }
}

function down(member: MemberState, state: ClusterState): Finding {
  const { id, silence, fault } = member;
  const refusal = refusalOf(member, state);
  if (refusal !== undefined) {
    const message = `${id} takes no part, because its handshake with ${refusal.reporter} fails`;
    return { ...warning, nodeId: id, message, remedy: refusalRemedy(refusal) };
  }
  if (silence !== undefined && isDistrust(silence)) {
    const message = `${id} listens at ${silence.endpoint}, but the handshake fails: ${reasonOf(silence)}`;
    return { ...warning, nodeId: id, message, remedy: `${mendCredentials(id)}. Keep its disk` };
  }
  if (fault !== undefined && silence === undefined) {
    const remedy = 'see its log and that of the leader, and keep its disk';
    return { ...warning, nodeId: id, message: `${id} ${fault}, although it is connected`, remedy };
  }
  const ifDiskIsLost = state.isFleet ? 'an empty one will do' : 'see "holdfast replace --help"';
  const step = silence?.cause === 'refused' ? startAgain(id) : lookAt(id);
  return {
    ...warning,
    nodeId: id,
    message: `${id} does not answer${silence === undefined ? '' : ` at ${silence.endpoint}: ${reasonOf(silence)}`}`,
    remedy: hasWorkingMajority(state) ? `${step}. If its disk is lost, ${ifDiskIsLost}` : `${step}. Keep its disk`,
  };
}

/** Without a leader, no node can be replaced, and the finding on the majority says what to do. */
function refill(nodeId: string, state: ClusterState): string {
  if (!hasWorkingMajority(state))
    return `${findData(nodeId)}. If the data is lost, first bring back a majority of the voters`;
  if (state.isFleet) return 'wait, because the fleet replaces such nodes by itself';
  return `${findData(nodeId)}. If the data is lost, run "holdfast replace ${nodeId}"`;
}

const replaceDisk = (state: ClusterState): string =>
  hasWorkingMajority(state)
    ? 'the other voters have all the data, so replace this node: see "A disk is lost" in docs/backup.md'
    : 'keep its disk until a majority of the voters is seen to work without it. If that is not possible, see docs/backup.md';

/** That is not the cluster's fault, but nothing else can be checked of this node. */
function outOfReach({ id, silence, witness }: MemberState): Finding | undefined {
  if (silence === undefined || silence.cause === 'expired') return undefined;
  const evidence = witness === undefined ? 'leads' : `runs and ${witness} reaches it`;
  return {
    check: 'member',
    severity: 'unknown',
    nodeId: id,
    message: `${id} ${evidence}, but it cannot be checked from here at ${silence.endpoint}: ${reasonOf(silence)}`,
    remedy: isDistrust(silence)
      ? mendCredentials(`${id} and of this command`)
      : 'add an address that reaches it to --endpoints, or run this command in the network of the nodes. If that address should work, see its log',
    brief: `it ${evidence}, but from here: ${reasonOf(silence)}`,
  };
}

function halted(reply: Reply, cluster: ClusterState): Finding {
  const { nodeId, role, reason } = reply.status;
  return {
    ...warning,
    ...about(reply),
    message: `${nodeId} ${haltOf(role)}${reason === undefined ? '' : `: ${reason}`}`,
    remedy: role === 'quarantined' ? replaceDisk(cluster) : 'see its log, and start it again',
    brief: reason,
  };
}

function outsider(reply: Reply, { isFleet, members: all }: ClusterState): Finding {
  const admission = isFleet ? 'the fleet admits it by itself' : 'see "holdfast members add"';
  const isIdTaken = all.some(({ id }) => id === reply.status.nodeId);
  const remedy = isIdTaken ? 'a member has that id, so stop this node or give it another one' : admission;
  const message = `${reply.status.nodeId} at ${reply.endpoint} is not a member`;
  const found = { ...warning, ...about(reply), message, remedy, brief: `not a member: ${remedy}` };
  const [only, ...others] = all;
  if (isFleet || isIdTaken || only === undefined || others.length > 0) return found;
  const cause = `${only.id} is the only member, as after a first start without members (--members)`;
  return { ...found, remedy: `${cause}. To let this node join it, ${admission}` };
}

/** What a node says of itself, or else what the leader says of it. A full disk and an absence have findings of their own. */
function sickNodes({ replies, members: all, leader }: ClusterState): readonly Finding[] {
  const voters = all.filter(({ isVoter }) => isVoter);
  const lacksMajority =
    2 * voters.filter(({ state }) => state === 'running' || state === 'stalled').length <= voters.length;
  const ofItself = replies.flatMap((reply) => {
    const { nodeId, sickness, isDiskLow } = reply.status;
    // It waits for voters that do not answer at all.
    if (lacksMajority && sicknessCauseOf(reply) === 'links') return [];
    return sickness === undefined || isDiskLow === true ? [] : [{ nodeId, sickness, reply }];
  });
  const ofLeader = (leader?.reply?.status.members ?? []).flatMap(({ id: nodeId, sickness }) => {
    const reply = replies.find(({ status }) => status.nodeId === nodeId);
    return sickness === undefined || reply?.status.sickness !== undefined ? [] : [{ nodeId, sickness, reply }];
  });
  // If all nodes are slow, for example because they are far apart, none of them is to blame.
  const areAllSlow =
    leader !== undefined && replies.length > 1 && replies.every(({ status }) => status.sickness !== undefined);
  const remedyFor = (reply: Reply | undefined): string =>
    areAllSlow && reply !== undefined && sicknessCauseOf(reply) === 'links'
      ? 'all nodes are slow: reduce the load on their machines, or raise electionTimeout if they are far apart'
      : sicknessRemedy(reply);
  const isAbsent = (nodeId: string): boolean => all.some(({ id, state }) => id === nodeId && state !== 'running');
  return [...ofItself, ...ofLeader]
    .filter(({ nodeId }) => !isAbsent(nodeId))
    .map(({ nodeId, sickness, reply }) => ({
      ...warning,
      nodeId,
      reply,
      message: `${nodeId} ${sickness}`,
      remedy: remedyFor(reply),
      brief: `${areAllSlow ? '' : 'sick: '}it ${sickness}`,
    }));
}
