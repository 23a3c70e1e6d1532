import type { Reply } from './observation.ts';

/** In the order in which findings of one severity are shown. Scripts rely on these names. */
export const checks = [
  'endpoint',
  'clusters',
  'majority',
  'grants',
  'certificate',
  'link',
  'member',
  'spare',
  'snapshots',
  'quota',
  'disk',
  'heap',
  'descriptors',
  'event-loop',
  'clock',
  'releases',
  'level',
  'plaintext',
  'permissions',
  'second-cluster',
  'losses',
] as const;

export type Check = (typeof checks)[number];

/** One result of a rule. Its texts can contain those of nodes and users, so escape them for display. */
export interface Finding {
  readonly check: Check;
  /** `unknown`: the check could not be made. */
  readonly severity: 'error' | 'warning' | 'unknown';
  /** Absent if it concerns the cluster, or an endpoint whose node is not known. */
  readonly nodeId?: string | undefined;
  /** What was observed. Like `remedy`, it begins in lower case and has no full stop. */
  readonly message: string;
  readonly remedy: string;
  /** A short form: for a node, the remark in its row of a table; for the cluster, a headline. */
  readonly brief?: string | undefined;
  /** The answer that it stems from, because nodes of different clusters can have the same id. */
  readonly reply?: Reply | undefined;
  /** It concerns how the cluster was set up, and not its present state. */
  readonly isSetUp?: boolean | undefined;
}

/** Says which node a finding is about. */
export const about = (reply: Reply): Pick<Finding, 'nodeId' | 'reply'> => ({ nodeId: reply.status.nodeId, reply });
