import { type ClusterState, isHalted, type MemberState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import { isDistrust, type Reply, reasonOf } from '../observation.ts';
import { mendCredentials } from '../wording.ts';

const warning = { check: 'member', severity: 'warning' } as const;

const checkMachine = 'check its machine and its links: see "A node is sick" in docs/troubleshooting.md';

/** Nodes that are down, sick, without their data, or out of the observer's reach. */
export function members(state: ClusterState): readonly Finding[] {
  const isMember = (reply: Reply): boolean => state.members.some((member) => member.reply === reply);
  const outsiders = state.members.length === 0 ? [] : state.replies.filter((reply) => !isMember(reply));
  return [
    ...state.members.flatMap((member) => absence(member, state) ?? []),
    ...state.replies.filter(({ status }) => isHalted(status)).map(halted),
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
        remedy: checkMachine,
        brief: `sick: it ${member.fault}`,
      };
    case 'down':
      return down(member, state);
    case 'blank':
      return {
        ...found,
        message: `the data of ${nodeId} is lost`,
        remedy: refill(nodeId, state),
        brief: 'its data is lost',
      };
    case 'returning': {
      const message = `${nodeId} gets its data again, and does not vote yet`;
      return { ...found, message, remedy: 'wait, and restart no other node', brief: 'it is being replaced' };
    }
    case 'cut-off': {
      const message = `${nodeId} runs, but the leader does not hear it`;
      const remedy = `check the network between the nodes, that they reach it at ${member.address}, and its log`;
      return { ...found, message, remedy, brief: 'the leader does not hear it' };
    }
    case 'halted':
      return undefined;
    default:
      return member.state satisfies never;
  }
}

function down({ id, silence }: MemberState, { isFleet, leader }: ClusterState): Finding {
  if (silence !== undefined && isDistrust(silence)) {
    const message = `${id} listens at ${silence.endpoint}, but the handshake fails: ${reasonOf(silence)}`;
    return { ...warning, nodeId: id, message, remedy: `${mendCredentials(id)}. Keep its disk` };
  }
  const ifDiskIsLost = isFleet ? 'an empty disk will do' : 'if its disk is lost, see "holdfast replace --help"';
  const start = `start ${id} again, or mend the network`;
  return {
    ...warning,
    nodeId: id,
    message: `${id} does not answer${silence === undefined ? '' : ` at ${silence.endpoint}: ${reasonOf(silence)}`}`,
    remedy: leader === undefined ? `${start}; keep its disk` : `${start}; ${ifDiskIsLost}`,
  };
}

/** Without a leader, no node can be replaced, and the finding on the majority says what to do. */
function refill(nodeId: string, { isFleet, leader }: ClusterState): string {
  if (leader === undefined) return 'first bring back a majority of the voters';
  return isFleet ? 'wait, because the fleet replaces such nodes by itself' : `run "holdfast replace ${nodeId}"`;
}

/** That is no fault of the cluster, but nothing else can be checked of this node. */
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
      : 'add an address that leads to it to --endpoints, or run this command in the network of the nodes',
    brief: `it ${evidence}, but from here: ${reasonOf(silence)}`,
  };
}

function halted(reply: Reply): Finding {
  const { nodeId, role, reason } = reply.status;
  const state = role === 'quarantined' ? 'is in quarantine' : role === 'failed' ? 'has failed' : 'is closed';
  return {
    ...warning,
    ...about(reply),
    message: `${nodeId} ${state}${reason === undefined ? '' : `: ${reason}`}`,
    remedy: role === 'quarantined' ? 'see "A disk is lost" in docs/backup.md' : 'see its log, and start it again',
    brief: reason,
  };
}

function outsider(reply: Reply, { isFleet, members: all }: ClusterState): Finding {
  const admission = isFleet ? 'the fleet admits it by itself' : 'see "holdfast members add"';
  const isIdTaken = all.some(({ id }) => id === reply.status.nodeId);
  const remedy = isIdTaken ? 'a member has that id, so stop this node or give it another one' : admission;
  const message = `${reply.status.nodeId} at ${reply.endpoint} is not a member`;
  return { ...warning, ...about(reply), message, remedy, brief: `not a member: ${remedy}` };
}

/** What a node says of itself, or else what the leader says of it. A full disk and an absence have findings of their own. */
function sickNodes({ replies, members: all, leader }: ClusterState): readonly Finding[] {
  const ofItself = replies.flatMap((reply) => {
    const { nodeId, sickness, isDiskLow } = reply.status;
    return sickness === undefined || isDiskLow === true ? [] : [{ nodeId, sickness, reply }];
  });
  const ofLeader = (leader?.reply?.status.members ?? []).flatMap(({ id: nodeId, sickness }) => {
    const reply = replies.find(({ status }) => status.nodeId === nodeId);
    return sickness === undefined || reply?.status.sickness !== undefined ? [] : [{ nodeId, sickness, reply }];
  });
  // If all nodes are slow, for example because they are far apart, none of them is to blame.
  const areAllSlow =
    leader !== undefined && replies.length > 1 && replies.every(({ status }) => status.sickness !== undefined);
  const remedy = areAllSlow
    ? 'all nodes are slow: relieve their machines, or raise electionTimeout if they are far apart'
    : checkMachine;
  const isAbsent = (nodeId: string): boolean => all.some(({ id, state }) => id === nodeId && state !== 'running');
  return [...ofItself, ...ofLeader]
    .filter(({ nodeId }) => !isAbsent(nodeId))
    .map(({ nodeId, sickness, reply }) => ({
      ...warning,
      nodeId,
      reply,
      message: `${nodeId} ${sickness}`,
      remedy,
      brief: `${areAllSlow ? '' : 'sick: '}it ${sickness}`,
    }));
}
