import { fleetTtlMsMax, type TableEvent } from '../commands/index.ts';

/** Why a call failed. Callers of the gateway convert it into a `LockError` with `errorFor`. */
export interface Failure {
  readonly code: FailureCode;
  /** Set where the failure arises, if some caller must know more than the code. */
  readonly kind?: FailureKind | undefined;
  /** For people. Decide by `code` and `kind`, never by these words. */
  readonly text: string;
  /** If a client has found no node that serves it: what it knows of each endpoint. */
  readonly endpoints?: readonly EndpointFailure[];
  /** A request of an administrator has not left the client, because no node serves it. */
  readonly isUnsent?: true;
  /** The error that caused the failure, if it occurred in this process. */
  readonly cause?: Error;
}

/**
 * The kinds of an administrator's failed change, which travel as a field of their own. `partly-done`: it may have made some of its
 * steps. `outdated`: so many changes have begun since its call that the cluster may have forgotten it.
 */
export const changeFailureKinds = ['partly-done', 'outdated'] as const;

/** That field, if the failure has such a kind. */
export const kindCells = ({ kind }: Failure): readonly string[] => changeFailureKinds.filter((each) => each === kind);

export type FailureKind =
  /** No node answers, or this node hears from no other. */
  | 'unreachable'
  /** Some nodes do not answer, and others may. */
  | 'silent'
  /** A node answers, but knows no leader. */
  | 'leaderless'
  /** Every endpoint rejects the credentials of this client. */
  | 'rejected'
  /** The node that has got a request for the leader does not lead any more. */
  | 'leader-changed'
  | (typeof changeFailureKinds)[number]
  /** The data directory does not hold what a process of a fleet had just found there. */
  | 'directory-changed'
  /** This node takes no new locks, because its disk is almost full. */
  | 'disk-low'
  /** Requests wait, because the disk of the leader is almost full. */
  | 'full-leader';

/** Why one endpoint does not serve a client. */
export interface EndpointFailure {
  readonly endpoint: string;
  /**
   * `refused`: nobody listens there. `expired`: the certificate there has. `blank`: the node there belongs to no cluster.
   * Absent for all other causes.
   */
  readonly kind?: 'refused' | 'timeout' | 'expired' | 'leaderless' | 'blank' | 'untried' | undefined;
  readonly text: string;
}

/** Each code stands for one class of error. See docs/errors.md. */
export const failureCodes = [
  'BACKEND',
  'CONNECTION',
  'SHUTTING_DOWN',
  'NOT_READY',
  'QUARANTINED',
  'OVERLOADED',
  'LIMIT_EXCEEDED',
  'SESSION_EXPIRED',
  'CORRUPT_STORAGE',
  'DATA_DIR_IN_USE',
  'WRONG_CLUSTER',
  'INVALID_ARGUMENT',
  'UPGRADE_PENDING',
  'REMOVED',
  'PERMISSION_DENIED',
] as const;

export type FailureCode = (typeof failureCodes)[number];

/** Follows the advice to start missing voters. One process cannot tell whether they have ended. */
export const mayBeCutOff: string =
  'If only this process is cut off, they still grant locks. So keep all disks, and see "Most nodes are down" in ' +
  'docs/troubleshooting.md, which also says what to do if disks are lost';

/** Why a session was not opened, by the reason in the event of the lock table. */
export const openFailures: Readonly<Record<(TableEvent & { readonly kind: 'session-refused' })['reason'], Failure>> = {
  'limit-exceeded': {
    code: 'LIMIT_EXCEEDED',
    text:
      'the cluster has as many sessions as its limit allows: each client that has used a lock has one. Find the ' +
      'program whose label fills "holdfast sessions", and stop it or make it close its clients. See docs/limits.md',
  },
  superseded: { code: 'SHUTTING_DOWN', text: 'a newer process of this node has started' },
  ttl: {
    code: 'INVALID_ARGUMENT',
    text: `sessionTtl can be at most ${fleetTtlMsMax} ms in a cluster that processes join by themselves: lower it`,
  },
  mismatch: { code: 'INVALID_ARGUMENT', text: 'a session was opened before under this nonce with other arguments' },
};

/** The failure of a query whose answer nobody waits for any more. */
export const withdrawnQuery: Failure = { code: 'CONNECTION', text: 'the query was withdrawn' };

/** The refusal of new work at `limits.openRequests`. */
export const nodeFull = (openRequestsMax: number): Failure => ({
  code: 'OVERLOADED',
  text: `${openRequestsMax} requests of this node are already waiting for answers`,
});
