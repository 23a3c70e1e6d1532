import type { Answer, Release, RevokedHold, Sequence, SessionId, SessionRequest } from '../commands/index.ts';
import type {
  Failure,
  Gateway,
  LastAnswers,
  NodeStatus,
  NodeSummary,
  ReportedEnd,
  SessionListener,
} from '../gateway/index.ts';

/** What the server needs of its node. */
export interface ServerNode extends SessionNode, AnnouncedNode, Pick<Gateway, 'beat' | 'fleetTtlMs'> {
  status(): NodeStatus;
  summary(): NodeSummary;
  /** Calls `watcher` when the status or the readiness may have changed. Returns a function that ends the watch. */
  watchStatus(watcher: () => void): () => void;
  /** A client of that cluster has dialled this node, which is blank. It may still hold locks. */
  dialledByClientOf(clusterId: string): void;
  /** The node is about to stop, and must not become the leader. */
  retire(): void;
}

/** What clients are told about a node, beside its status. */
export interface AnnouncedNode extends Pick<Gateway, 'level' | 'isSealed' | 'lastChangeIndex'> {
  readonly isReady: boolean;
  readonly isDiskLow: boolean;
}

/** What the stream of one client needs for its sessions and requests. */
export interface SessionNode
  extends Pick<Gateway, 'open' | 'forget' | 'end' | 'watchHold' | 'unwatchHold' | 'query' | 'administer'> {
  /** Whether another request can be accepted. */
  readonly hasRoom: boolean;
  /** Why requests wait although a leader is known. */
  readonly blockage: Failure | undefined;
  /** Like `Gateway.submit`. Senders take turns. */
  submit(request: SessionRequest, sender: object): void;
  /** See `Gateway.submitWith`. */
  submitWith(release: Release, write: Sequence): void;
  /** Whether the node has an answer to the request already, including `queued`. */
  isKnown(session: SessionId, sequence: Sequence): boolean;
  finalAnswerTo(request: SessionRequest): Answer | undefined;
  /** The listener no longer waits for the outcome of `open`. */
  forgetOpening(nonce: string, listener: SessionListener): void;
  /** Takes over a session that may have been opened elsewhere. Returns undefined if that succeeds. */
  attach(session: SessionId, nonce: string, listener: SessionListener): ReportedEnd | undefined;
  /** Whether this node's table lacks these answers, or has never opened the session. It may only lag. */
  lacksAnswers(session: SessionId, nonce: string, last: LastAnswers): boolean;
  /** The revoked holds that a newly attached session has not acknowledged. */
  takenFrom(session: SessionId): readonly RevokedHold[];
  /** `isOwn`: the client runs in the process of the node. */
  connected(session: SessionId, isOwn: boolean): void;
  /** The client may have died. Call it before `detach`. */
  disconnected(session: SessionId, listener: SessionListener): void;
  /** Has no effect if another listener was attached since. */
  detach(session: SessionId, listener: SessionListener): void;
}
