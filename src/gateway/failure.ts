import { fleetTtlMsMax, type TableEvent } from '../commands/index.ts';

/** Why a call failed. Callers of the gateway convert it into a `LockError` with `errorFor`. */
export interface Failure {
  readonly code: FailureCode;
  readonly text: string;
  /** The error that caused the failure, if it occurred in this process. */
  readonly cause?: Error;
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

/** The refusal of new locks by a node whose disk is almost full. */
export const diskLow = (nodeId: string): Failure => ({
  code: 'LIMIT_EXCEEDED',
  text: `the disk of node ${nodeId} is almost full: free space on it; nothing new is locked through this node until then`,
});

/** Whether an error stands for `diskLow`. Nodes send only its code and text, in which release 0.1.0 has no id. */
export const isDiskLow = ({ code, message }: { readonly code: string; readonly message: string }): boolean =>
  code === 'LIMIT_EXCEEDED' && /^the disk of (this node|node .*) is almost full/.test(message);

/** What to do about a fleet that cannot get its majority back. */
export const lostFleetRemedy: string =
  'If most voters have lost their disks for good, first make sure that their processes have ended and are not only cut ' +
  'off. Then stop, back up and wipe the other members, start all founders with sealed (--sealed) and without founded ' +
  '(--founded), and run "holdfast restore": see "The majority is lost" in docs/backup.md';

/** Why a session was not opened, by the reason in the event of the lock table. */
export const openFailures: Readonly<Record<(TableEvent & { readonly kind: 'session-refused' })['reason'], Failure>> = {
  'limit-exceeded': {
    code: 'LIMIT_EXCEEDED',
    text: 'the cluster has as many sessions as its limit allows: close some, or below feature level 5 run "holdfast level --raise"',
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
