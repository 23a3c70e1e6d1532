import { ChurnMap, type HoldName, type Sequence, type SessionId, type SessionRequest } from '../commands/index.ts';
import type { LastAnswers, OpenOutcome, OpenRequest, SessionListener } from '../gateway/index.ts';
import { BoundedMap } from '../platform/index.ts';

/** A request without a final answer. */
export interface Submitted {
  readonly request: SessionRequest;
  /** Higher for a later request, in whichever session. */
  readonly number: number;
  /** The sequence number of its cancel, if it was cancelled. */
  cancel: Sequence | undefined;
}

/** A session that has been asked for. */
export interface Opening {
  readonly request: OpenRequest;
  readonly listener: SessionListener;
  readonly done: (outcome: OpenOutcome) => void;
  /** Whether it waits for the feature level, and has not been sent to the present node. */
  isHeld: boolean;
}

/** A session of this client. It can be attached to different nodes over time. */
export class RemoteSession {
  readonly id: SessionId;
  readonly nonce: string;
  readonly ttlMs: number;
  readonly listener: SessionListener;
  /** When the latest unacknowledged heartbeats were made, by their counters. */
  readonly beatTimes: BoundedMap<number, number> = new BoundedMap(16);
  /** When the newest acknowledged one was made. It only paces the dials: `SessionLiveness` has the exact deadline. */
  confirmedAt: number;
  /** Requests without a final answer, in the order in which they were made. */
  readonly open: ChurnMap<Sequence, Submitted> = new ChurnMap();
  /** Releases that were only given to a write to carry. They can be answered, but are not repeated. */
  readonly carried: Set<Sequence> = new Set();
  /** By token: holds whose handles listen for `contended`. */
  readonly watched: Map<number, HoldName> = new Map();
  /** Undefined before the first answer that counts. */
  last: LastAnswers | undefined = undefined;
  /** Whether the session is attached to the node that serves this client. */
  isAttached: boolean = false;
  /** The last heartbeat, until it is acknowledged. The next node gets it at once, because little time may be left. */
  unacknowledgedBeat: number | undefined = undefined;
  /** The kind of message that closes the session, once that was requested. */
  closesWith: 'end' | 'abandon' | undefined = undefined;
  /** The id of the client's last message before that. */
  closedAfter: number | undefined = undefined;
  /** Whether that message may have reached a node. */
  isEndSent: boolean = false;

  constructor(id: SessionId, opening: Opening, now: number) {
    this.id = id;
    this.nonce = opening.request.nonce;
    this.ttlMs = opening.request.ttlMs;
    this.confirmedAt = now;
    this.listener = opening.listener;
  }
}
