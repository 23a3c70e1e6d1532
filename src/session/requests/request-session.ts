import type { RequestBody, Sequence, SessionId } from '../../commands/index.ts';
import type { Failure, Gateway } from '../../gateway/index.ts';
import type { LockMetrics } from '../../metrics/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { Countdowns } from '../countdown.ts';
import type { KeptHolds } from '../kept-holds.ts';
import type { OwnerHolds } from '../owner-holds.ts';
import type { PendingReleases } from '../pending-releases.ts';
import type { SendQueue } from '../sending/send-queue.ts';
import type { StateChanges } from '../state-changes.ts';
import type { UnreportedLosses } from '../unreported-losses.ts';
import type { OpenWrites } from './open-writes.ts';
import type { ParkedRequest, ReplyHandler, TerminationCause } from './reply-handler.ts';
import type { SessionLimits } from './session-limits.ts';

/** What all sessions of a process share. */
export interface SessionDeps {
  readonly gateway: Gateway;
  readonly clock: Clock;
  readonly ttlMs: number;
  readonly limits: SessionLimits;
  readonly metrics: LockMetrics;
  readonly countdowns: Countdowns;
  readonly changes: StateChanges;
  readonly owners: OwnerHolds;
  readonly kept: KeptHolds;
  readonly unreported: UnreportedLosses;
  readonly releases: PendingReleases;
  readonly writes: OpenWrites;
  readonly sends: SendQueue<RequestSession>;
  /** Logs the loss of a hold. */
  readonly losses: { add(name: string, cause: TerminationCause): void };
  /** Why the cluster cannot be reached; undefined if it can. */
  readonly outage?: (() => Failure | undefined) | undefined;
  /**
   * Why the node in this process has stopped, or why all nodes refuse this client. The gateway then reports sessions as
   * unknown that may exist in the cluster.
   */
  readonly stoppedBy?: (() => Failure | undefined) | undefined;
}

/** A session, as its requests and grants see it. */
export interface RequestSession {
  readonly deps: SessionDeps;
  readonly id: SessionId;
  readonly isOpen: boolean;
  /** Whether its process is in a grace period. */
  readonly isClosing: boolean;
  /** Whether it was certainly alive at the last `check`, so that its holds count as held. */
  readonly isSure: boolean;
  /** Whether a heartbeat is overdue, or the clocks have jumped. */
  readonly isInJeopardy: boolean;
  /** When `check` was last called, on the monotonic clock. */
  readonly checkedAt: number;
  /** Milliseconds until its holds count as lost; negative after that. */
  readonly remainingMs: number;
  /**
   * Reads the messages that wait in a thread, compares the clocks, and ends the session if its deadline has passed. So it
   * is called only at the start of a change of state. `uptimeAgeMsMax`: see `SessionLiveness.observe`.
   */
  check(uptimeAgeMsMax?: number): void;
  /** Why no heartbeat is acknowledged, as far as that is known by now. */
  explainSilence(): TerminationCause;
  /**
   * Sends a request whose turn it is, and returns its sequence number. It returns 0 for a request that is not sent: after
   * the end of the session, which fails it at once, or without room for its answer, which refuses it soon.
   */
  send(body: RequestBody, handler?: ReplyHandler): Sequence;
  /**
   * Sends a request about a hold that must not be dropped, such as its release. It waits only for earlier requests that
   * depend on that hold. Later acquires of its lock or its `owner` stay behind it.
   */
  ask(body: RequestBody, handler?: ReplyHandler, owner?: string): void;
  /** Withdraws a request. Its handler still gets a final answer, which can be a grant. */
  cancel(sequence: Sequence): void;
  /** Tells the request of each acknowledged heartbeat, and of the end of the session. */
  park(request: ParkedRequest): void;
  unpark(request: ParkedRequest): void;
}
