import type { ConfigurationCheckup } from '../../gateway/index.ts';
import type { ClusterState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';

/** Options that are unsafe in production. */
export const configuration = ({ replies, clusters }: ClusterState): readonly Finding[] => [
  ...replies.flatMap((reply) => {
    const options = reply.checkup?.configuration;
    const hazards =
      options === undefined ? [] : [plaintext, openAccess, secondCluster].map((rule) => rule(reply, options));
    return hazards.flatMap((found) => (found === undefined ? [] : [{ ...about(reply), ...setUp, ...found }]));
  }),
  ...(clusters.length < 2 && new Set(replies.map(({ status }) => status.accessRules)).size > 1 ? [unequalRules] : []),
];

const setUp = { severity: 'warning', isSetUp: true } as const;

type Hazard = Pick<Finding, 'check' | 'message' | 'remedy'>;

function plaintext({ status }: Reply, { exposedAt, tls }: ConfigurationCheckup): Hazard | undefined {
  if (exposedAt === undefined || tls === 'required') return undefined;
  return {
    check: 'plaintext',
    message: `${status.nodeId} accepts unencrypted connections at ${exposedAt}, so anyone who reaches it can pose as a node`,
    remedy:
      tls === 'off'
        ? 'make certificates with "holdfast cert", and set tls (--tls-dir): see docs/security.md'
        : 'remove insecure (--insecure) once all nodes and clients use TLS',
  };
}

function openAccess({ status }: Reply, { exposedAt }: ConfigurationCheckup): Hazard | undefined {
  if (exposedAt === undefined || status.accessRules !== undefined) return undefined;
  return {
    check: 'permissions',
    message: `${status.nodeId} has no permissions, so every client at ${exposedAt} may release any lock and change the cluster`,
    remedy: 'give all nodes the same rules with auth (--auth): see "Permissions" in docs/security.md',
  };
}

function secondCluster({ status }: Reply, { mayFound }: ConfigurationCheckup): Hazard | undefined {
  if (!mayFound || status.members.length === 0) return undefined;
  // A node that is alone cannot have `join`.
  if (status.members.length === 1 && status.founders === undefined) {
    return {
      check: 'second-cluster',
      message: `${status.nodeId} would form a new cluster after losing its disk, and grant locks that its clients still hold`,
      remedy: 'once it has granted a lock, start it with sealed (--sealed): see "A single node" in docs/backup.md',
    };
  }
  return {
    check: 'second-cluster',
    message: `${status.nodeId} could form a second cluster after losing its disk, alone or with other nodes that have lost theirs`,
    remedy:
      status.founders === undefined
        ? 'now that the cluster exists, start every node with join (--join) and the addresses of the others'
        : 'set founded (--founded), unless the fleet must recover without you: see "Never founding again" in docs/fleets.md',
  };
}

const unequalRules: Finding = {
  check: 'permissions',
  severity: 'warning',
  message: 'the nodes have different permissions',
  remedy: 'give all of them the same file for --auth',
};
