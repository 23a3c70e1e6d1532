import type { ClusterState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import type { Reply, Silence } from '../observation.ts';
import { timeSpan } from '../wording.ts';

/** From this time before the end on, the log of the node warns too. */
const warningMs = 30 * 86_400_000;

const remedy =
  'replace the files at that node, for example with "holdfast cert node NODE --renew". A running node reads them within 10 seconds';

/**
 * Certificates that end soon or have ended. A node with an expired one usually cannot say so, because no handshake
 * succeeds. Its open connections stay, so the cluster may look healthy until the first of them breaks.
 */
export const certificates = (state: ClusterState): readonly Finding[] => [
  ...(state.expiredCredentials === undefined ? [] : [ownExpiry(state.expiredCredentials)]),
  ...state.silences.filter(({ cause }) => cause === 'expired').map((silence) => failedHandshake(silence, state)),
  ...state.replies.flatMap((reply) => reportedEnd(reply) ?? []),
];

const ownExpiry = (text: string): Finding => ({
  check: 'certificate',
  severity: 'error',
  message: `no node was asked, because the certificate of this command has expired: ${text}`,
  remedy: 'renew it, and run this command again: the certificates of the nodes may have expired too',
});

function failedHandshake({ endpoint }: Silence, { members }: ClusterState): Finding {
  const nodeId = members.find(({ address }) => address === endpoint)?.id;
  const node = `${nodeId ?? 'the node'} at ${endpoint}`;
  return {
    check: 'certificate',
    severity: 'error',
    nodeId,
    message: `the certificate of ${node}, or that of its authority, has expired according to the clock of this machine: new connections fail`,
    remedy,
  };
}

function reportedEnd(reply: Reply): Finding | undefined {
  const leftMs = reply.checkup?.configuration?.certificateLeftMs;
  if (leftMs === undefined || leftMs > warningMs) return undefined;
  const end = leftMs > 0 ? `expires in ${timeSpan(leftMs)}` : `expired ${timeSpan(leftMs)} ago`;
  return {
    ...about(reply),
    check: 'certificate',
    severity: leftMs > 0 ? 'warning' : 'error',
    message: `the certificate of ${reply.status.nodeId}, or that of its authority, ${end}`,
    remedy,
    brief: `its certificate ${end}`,
  };
}
