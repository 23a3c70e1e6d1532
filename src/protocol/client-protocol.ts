import {
  type Answer,
  commandTuple,
  type HoldName,
  type OperatorAction,
  type RevokedHold,
  type Sequence,
  type SessionEnd,
  type SessionId,
  type SessionRequest,
} from '../commands/index.ts';
import {
  adminCells,
  type Failure,
  type GeneralAdminRequest,
  kindCells,
  type NodeStatus,
  type Query,
} from '../gateway/index.ts';
import type { Value } from '../transport/index.ts';
import { answerTuple } from './answer-tuple.ts';
import { lossesTuple } from './losses-tuple.ts';

/** The messages of a client after the handshake. The client chooses each `id`, and the answer repeats it. */
export type ClientMessage =
  | {
      readonly kind: 'open';
      readonly id: number;
      readonly nonce: string;
      readonly ttlMs: number;
      readonly label: string;
    }
  /** Continues a session that was opened on another stream. The nonce proves that it belongs to this client. */
  | { readonly kind: 'attach'; readonly session: SessionId; readonly nonce: string }
  /** `carriedBy`: see `Gateway.submitWith`. That field is only for nodes that announce `carriesReleases`. */
  | { readonly kind: 'submit'; readonly request: SessionRequest; readonly carriedBy?: Sequence }
  | { readonly kind: 'forget'; readonly session: SessionId; readonly sequence: Sequence }
  | { readonly kind: 'beat'; readonly session: SessionId; readonly counter: number }
  | { readonly kind: 'end'; readonly session: SessionId }
  /** Like `end`, but the holds leave their lock delays. Only for nodes that announce level 4. */
  | { readonly kind: 'abandon'; readonly session: SessionId }
  /**
   * An answer above `answerBytesMax` fails with `LIMIT_EXCEEDED`. For events it is their `pageBytes` instead. That field is only
   * for nodes that announce level 6.
   */
  | { readonly kind: 'query'; readonly id: number; readonly query: Query; readonly answerBytesMax?: number }
  | { readonly kind: 'replace'; readonly id: number; readonly nodeId: string }
  /** Answered with `replaced` or `failed`, like `replace`. Only for nodes that announce level 2. */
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
  /**
   * The node is overloaded. The client should send the request again a little later, or within `retryAfterMs`. That is sent
   * only to clients that announce level 5.
   */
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
      readonly end: SessionEnd;
      readonly by?: OperatorAction | undefined;
    }
  /** `json` is the result as text, so that new fields can be added without changing the protocol. */
  | { readonly kind: 'result'; readonly id: number; readonly json: string; readonly appliedIndex: number }
  | { readonly kind: 'replaced'; readonly id: number }
  | { readonly kind: 'pong'; readonly id: number }
  | { readonly kind: 'cluster'; readonly view: ClusterView };

/** `blocked` travels as a `failed` with this id. Clients before 0.4.0 ignore it, as they await no such id. */
export const blockedId: number = Number.MAX_SAFE_INTEGER - 1;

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
  /** The feature level of the cluster. Sent only by nodes that know level 4, and only to clients that announce it. */
  readonly level?: number | undefined;
  /** Sent only with `level`, and only while the cluster is sealed or with `spreadMs`. */
  readonly isSealed?: boolean | undefined;
  /**
   * Clients should spread connections that can wait over this many milliseconds. It grows with their number. Sent only by
   * nodes that know level 5, and only to clients that announce it.
   */
  readonly spreadMs?: number | undefined;
  /** See `Gateway`. Sent only with `spreadMs`, after the first such change, and to clients that announce level 7. */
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

/** The inverse is `parseClientMessage`. */
export const clientTuple = (message: ClientMessage): Value => {
  switch (message.kind) {
    case 'open':
      return [message.kind, message.id, message.nonce, message.ttlMs, message.label];
    case 'attach':
      return [message.kind, message.session, message.nonce];
    case 'submit':
      return message.carriedBy === undefined
        ? [message.kind, commandTuple(message.request)]
        : [message.kind, commandTuple(message.request), message.carriedBy];
    case 'forget':
      return [message.kind, message.session, message.sequence];
    case 'beat':
      return [message.kind, message.session, message.counter];
    case 'end':
    case 'abandon':
      return [message.kind, message.session];
    case 'query':
      return [message.kind, message.id, queryTuple(message.query), ...optionalCell(message.answerBytesMax)];
    case 'replace':
      return [message.kind, message.id, message.nodeId];
    case 'admin':
      return [message.kind, message.id, adminCells(message.request)];
    case 'ping':
      return [message.kind, message.id];
    case 'watch-hold':
    case 'unwatch-hold':
      return [message.kind, message.session, message.hold.name, message.hold.token];
    default:
      return message satisfies never;
  }
};

/** The inverse is `parseServerMessage`. */
export const serverTuple = (message: ServerMessage): Value => {
  switch (message.kind) {
    case 'opened':
      return [message.kind, message.id, message.session];
    case 'failed': {
      const { code, text } = message.failure;
      return [message.kind, message.id, code, text, ...kindCells(message.failure)];
    }
    case 'blocked':
      return serverTuple({ kind: 'failed', id: blockedId, failure: message.failure });
    case 'attached':
      return [message.kind, message.session];
    case 'answer':
      return [message.kind, message.session, message.sequence, answerTuple(message.answer)];
    case 'later': {
      const cells = [message.kind, message.session, message.sequence];
      return message.retryAfterMs === undefined ? cells : [...cells, message.retryAfterMs];
    }
    case 'beat':
      return [message.kind, message.session, message.counter];
    case 'taken': {
      const { name, token, by, isHandedOver } = message.taken;
      const cells = [message.kind, message.session, name, token, ...operatorActionCells(by)];
      return isHandedOver === true ? [...cells, true] : cells;
    }
    case 'revoke': {
      const { name, token, by } = message.taken;
      return [message.kind, message.session, name, token, ...operatorActionCells(by)];
    }
    case 'contended':
      return [message.kind, message.session, message.hold.name, message.hold.token];
    case 'ended':
      return [message.kind, message.session, message.end, ...(message.by ? operatorActionCells(message.by) : [])];
    case 'result':
      return [message.kind, message.id, message.json, message.appliedIndex];
    case 'replaced':
    case 'pong':
      return [message.kind, message.id];
    case 'cluster':
      return [message.kind, ...viewTuple(message.view)];
    default:
      return message satisfies never;
  }
};

const operatorActionCells = ({ session, actor, reason }: OperatorAction): readonly Value[] => [session, actor, reason];

const queryTuple = (query: Query): readonly Value[] => {
  switch (query.kind) {
    case 'inspect':
    case 'register':
      return [query.kind, query.name, query.consistency];
    case 'result':
      return [query.kind, query.name, query.consistency, ...(query.isUrgent === true ? [true] : [])];
    case 'list':
      return [query.kind, query.prefix, query.limit, query.after ?? null, query.consistency];
    case 'losses':
      return lossesTuple(query);
    case 'events':
      return [
        query.kind,
        query.prefix,
        query.after?.index ?? null,
        query.after?.place ?? 0,
        ...optionalCell(query.waitMs),
      ];
    case 'sessions':
      return [query.kind, query.consistency];
    case 'session-page':
      return [query.kind, query.after, query.consistency];
    case 'verify':
      return [query.kind, query.name, query.token, query.consistency];
    case 'position':
      return [query.kind, query.session, query.sequence, query.consistency];
    case 'status':
      return [query.kind];
    case 'backup':
      return [query.kind, query.backup, query.from, query.consistency];
    default:
      return query satisfies never;
  }
};

const viewTuple = ({ nodeId, role, isReady, isDiskLow, leader, members, ...newer }: ClusterView): readonly Value[] => [
  nodeId,
  role,
  isReady,
  isDiskLow,
  leader ?? null,
  members.map(({ id, address }) => [id, address]),
  ...newerCells(newer),
];

function newerCells({
  level,
  isSealed,
  spreadMs,
  lastChangeIndex,
}: Pick<ClusterView, 'level' | 'isSealed' | 'spreadMs' | 'lastChangeIndex'>): readonly Value[] {
  if (level === undefined) return [];
  if (spreadMs !== undefined) return [level, isSealed === true, spreadMs, ...optionalCell(lastChangeIndex)];
  return isSealed === true ? [level, true] : [level];
}

const optionalCell = (value: Value | undefined): readonly Value[] => (value === undefined ? [] : [value]);
