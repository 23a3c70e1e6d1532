import type { ClusterState, MemberState, Refusal } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import { reasonOf } from '../observation.ts';
import { mendCredentials } from '../wording.ts';

const warning = { check: 'link', severity: 'warning' } as const;

/** Nodes that refuse each other or advertise a wrong address, and voters that reach the leader but not each other. */
export const links = (state: ClusterState): readonly Finding[] => [
  ...state.refusals.map(refused),
  ...brokenLinks(state),
  ...state.members.flatMap((member) => wrongAddress(member, state) ?? []),
];

function refused(refusal: Refusal): Finding {
  const { reporter, nodeId, by, text } = refusal;
  const who = by === 'peer' ? `${nodeId} refuses ${reporter}` : `${reporter} refuses ${nodeId}`;
  return { ...warning, message: `${who}: ${text}`, remedy: refusalRemedy(refusal) };
}

export function refusalRemedy({ code }: Refusal): string {
  switch (code) {
    case 'UNAUTHENTICATED':
      return `${mendCredentials('the nodes that refuse each other')}. Keep their disks`;
    case 'WRONG_CLUSTER':
      return 'a node of another cluster answers instead of a member: check its address and its data directory, and keep its disk';
    case 'WRONG_NODE':
      return 'another node answers instead of a member: check the node ids, the advertised addresses, DNS and proxies';
    default:
      return 'see the logs of the nodes that refuse each other, and keep their disks';
  }
}

/** After a restart, one direction is connected a moment before the other, so both must be missing. */
function brokenLinks({ members, leader, refusals }: ClusterState): readonly Finding[] {
  if (leader === undefined) return [];
  const voters = members.filter(({ isVoter, state }) => isVoter && state === 'running');
  const misses = ({ id, reply }: MemberState, other: MemberState): boolean => {
    const connected = reply?.status.members.filter(({ levels }) => levels !== undefined).map((each) => each.id) ?? [];
    const isRefused = refusals.some(({ reporter, nodeId }) => reporter === id && nodeId === other.id);
    return connected.includes(leader.id) && !connected.includes(other.id) && !isRefused;
  };
  return voters.flatMap((one, at) =>
    voters
      .slice(at + 1)
      .filter((other) => misses(one, other) && misses(other, one))
      .map((other) => ({
        ...warning,
        message: `${one.id} and ${other.id} reach the leader but not each other, so they may be unable to elect a new leader if it fails`,
        remedy: `check the network between ${one.address} and ${other.address}`,
      })),
  );
}

/**
 * Peers also try the former addresses of a member, so the cluster works with a wrong one, but clients and new members are
 * sent there. That the observer does not reach it proves nothing alone: it may be outside the network of the nodes.
 */
function wrongAddress(
  { id, address, state }: MemberState,
  { replies, atUnusedAddresses, isFleet }: ClusterState,
): Finding | undefined {
  const mismatch = replies
    .flatMap((reply) => reply.checkup?.addressMismatches ?? [])
    .find(({ nodeId, advertised }) => nodeId === id && advertised === address);
  const answer = atUnusedAddresses?.find(({ endpoint }) => endpoint === address);
  if (state !== 'running' || mismatch === undefined || answer === undefined) return undefined;
  if ('status' in answer && answer.status.nodeId === id) return undefined;
  const found = 'status' in answer ? `${answer.status.nodeId} answers there` : reasonOf(answer);
  return {
    check: 'link',
    severity: 'status' in answer || answer.cause === 'refused' ? 'warning' : 'unknown',
    nodeId: id,
    message: `${id} advertises ${address} (tried from here: ${found}), but another node reaches it at ${mismatch.reachedAt}`,
    remedy: `clients and new members are sent to ${address}. If that is wrong, correct advertise (--advertise) of ${id}, or else its own entry in ${isFleet ? 'founders' : 'members'}, and restart it when it can be spared. Otherwise check the network to that address`,
  };
}
