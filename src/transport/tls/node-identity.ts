import type { X509Certificate } from 'node:crypto';
import { isValidFor, matchesPattern, namesOf, shownNames } from './certificate-names.ts';

/** What the other side of a connection says of itself, and what is known of that node. */
export interface NodeClaim {
  readonly nodeId: string;
  /** The hosts of its addresses in the configuration. Empty for a node that is not a member. */
  readonly hosts: readonly string[];
}

/** Certificates with a URI that begins with this belong to a single node. */
const nodeUri = 'holdfast:node:';

/**
 * Why the owner of a trusted certificate may not speak as this node; undefined if it may. A certificate proves it by the
 * URI `holdfast:node:ID`, by a name that matches `nodeNames`, or by the host where the cluster knows the node. So a
 * client with a certificate of the same authority cannot join as a node or vote.
 */
export function nodeRefusal(
  certificate: X509Certificate,
  { nodeId, hosts }: NodeClaim,
  nodeNames: readonly string[] | undefined,
): string | undefined {
  const { dns, ips, uris } = namesOf(certificate);
  const owners = uris.filter((uri) => uri.startsWith(nodeUri)).map((uri) => uri.slice(nodeUri.length));
  if (owners.length > 0) {
    return owners.includes(nodeId)
      ? undefined
      : `its certificate belongs to node ${owners.join(', ')}, not to ${nodeId}`;
  }
  const names = shownNames(certificate);
  if (nodeNames !== undefined) {
    const isNode = [...uris, ...dns, ...ips].some((name) => nodeNames.some((pattern) => matchesPattern(name, pattern)));
    return isNode ? undefined : `its certificate (${names}) matches none of tls.nodeNames (${nodeNames.join(', ')})`;
  }
  if (hosts.some((host) => isValidFor(certificate, host))) return undefined;
  const expected = hosts.length === 0 ? '' : `${hosts.join(' or ')}, or for `;
  return `its certificate (${names}) is not for ${expected}the URI ${nodeUri}${nodeId}; see also tls.nodeNames`;
}
