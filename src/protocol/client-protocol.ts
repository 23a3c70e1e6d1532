import type {
  Answer,
  HoldName,
  OperatorAction,
  RevokedHold,
  Sequence,
  SessionId,
  SessionRequest,
} from '../commands/index.ts';
import type { Failure, GeneralAdminRequest, LastAnswers, NodeStatus, Query, ReportedEnd } from '../gateway/index.ts';

/** The messages of a client after the handshake. The client chooses each `id`, and the answer repeats it. */
export type ClientMessage =
  | {
      readonly kind: 'open';
      readonly id: number;
      readonly nonce: string;
      readonly ttlMs: number;
      readonly label: string;
    }
  /**
   * Continues a session that was opened on another stream. The nonce proves that it belongs to this client.
   * `last` is only for nodes that announce `checksAnswers`.
   */
  | {
      readonly kind: 'attach';
      readonly session: SessionId;
      readonly nonce: string;
      readonly last?: LastAnswers | undefined;
    }
  /** `carriedBy`: see `Gateway.submitWith`. */
  | { readonly kind: 'submit'; readonly request: SessionRequest; readonly carriedBy?: Sequence }
  | { readonly kind: 'forget'; readonly session: SessionId; readonly sequence: Sequence }
  | { readonly kind: 'beat'; readonly session: SessionId; readonly counter: number }
  | { readonly kind: 'end'; readonly session: SessionId }
  /** Like `end`, but the holds leave their lock delays. */
  | { readonly kind: 'abandon'; readonly session: SessionId }
  /** An answer above `answerBytesMax` fails with `LIMIT_EXCEEDED`. For events it is their `pageBytes` instead. */
  | { readonly kind: 'query'; readonly id: number; readonly query: Query; readonly answerBytesMax?: number }
  | { readonly kind: 'replace'; readonly id: number; readonly nodeId: string }
  /** Answered with `replaced` or `failed`, like `replace`. */
  | { readonly kind: 'admin'; readonly id: number; readonly request: GeneralAdminRequest }
  | { readonly kind: 'ping'; readonly id: number }
  /** Starts or stops notifications about waiters for the lock of this hold. */
  | { readonly kind: 'watch-hold' | 'unwatch-hold'; readonly session: SessionId; readonly hold: HoldName };

/** The messages of a node to a client. */
export type ServerMessage =
  | { readonly kind: 'opened'; readonly id: number; readonly session: SessionId }
  | { readonly kind: 'failed'; readonly id: number; readonly failure: Failure }
  /** Says why the open requests wait. None of them has failed. */
  | { readonly kind: 'blocked'; readonly failure: Failure }
  | { readonly kind: 'attached'; readonly session: SessionId }
  | { readonly kind: 'answer'; readonly session: SessionId; readonly sequence: Sequence; readonly answer: Answer }
  /** The node is overloaded. The client should send the request again a little later, or within `retryAfterMs`. */
  | {
      readonly kind: 'later';
      readonly session: SessionId;
      readonly sequence: Sequence;
      readonly retryAfterMs?: number | undefined;
    }
  | { readonly kind: 'beat'; readonly session: SessionId; readonly counter: number }
  /** A hold was forcibly ended or taken over. */
  | { readonly kind: 'taken'; readonly session: SessionId; readonly taken: RevokedHold }
  /** The holder is asked to release the lock. */
  | { readonly kind: 'revoke'; readonly session: SessionId; readonly taken: RevokedHold }
  /** There are waiters for the lock of a watched hold. */
  | { readonly kind: 'contended'; readonly session: SessionId; readonly hold: HoldName }
  | {
      readonly kind: 'ended';
      readonly session: SessionId;
      readonly end: ReportedEnd;
      readonly by?: OperatorAction | undefined;
    }
  /** `json` is the result as text, so that new fields can be added without changing the protocol. */
  | { readonly kind: 'result'; readonly id: number; readonly json: string; readonly appliedIndex: number }
  | { readonly kind: 'replaced'; readonly id: number }
  | { readonly kind: 'pong'; readonly id: number }
  | { readonly kind: 'cluster'; readonly view: ClusterView };

/** The state of the cluster. A node sends it at first and after a change, at the latest ahead of its next message. */
export interface ClusterView {
  readonly nodeId: string;
  /** `stopped` once a node that sends its clients away gradually has reached this stream. */
  readonly role: NodeStatus['role'];
  /** Whether this node can serve requests: it has caught up and knows the leader. */
  readonly isReady: boolean;
  /** Whether this node has too little disk space for new locks and sessions. */
  readonly isDiskLow: boolean;
  /** The node id of the leader. */
  readonly leader: string | undefined;
  readonly members: readonly { readonly id: string; readonly address: string }[];
  /** The feature level of the cluster. */
  readonly level?: number | undefined;
  /** Sent only with `level`, and only while the cluster is sealed or with `spreadMs`. */
  readonly isSealed?: boolean | undefined;
  /** Clients should spread connections that can wait over this many milliseconds. It grows with their number. */
  readonly spreadMs?: number | undefined;
  /** See `Gateway`. Sent only with `spreadMs`, after the first such change. */
  readonly lastChangeIndex?: number | undefined;
}

/** The longest `spreadMs` of a node that is not crowded. */
export const uncrowdedSpreadMsMax = 2_000;

/**
 * Whether the node has so many clients that anything they all do at once delays heartbeats and elections. Node and clients
 * then add no messages when answers are late. With the times of `ClientLoad`, a node becomes crowded at 129
 * connections, and stays so until it has fewer than 64.
 */
export const isCrowded = (view: Pick<ClusterView, 'spreadMs'> | undefined): boolean =>
  (view?.spreadMs ?? 0) > uncrowdedSpreadMsMax;

/** A node executes such queries of a client one at a time. */
export function hasLongAnswer(query: Query): boolean {
  if (query.kind === 'list') return query.limit > 0;
  return (
    query.kind === 'losses' || query.kind === 'sessions' || query.kind === 'session-page' || query.kind === 'backup'
  );
}
