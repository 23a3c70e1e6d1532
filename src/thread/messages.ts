import type {
  Answer,
  HoldName,
  OperatorAction,
  Release,
  RevokedHold,
  Sequence,
  SessionId,
  SessionRequest,
} from '../commands/index.ts';
import type { AdminRequest, Failure, Gateway, OpenRequest, Query, ReportedEnd, Route } from '../gateway/index.ts';

/** One end of a channel between two threads. It copies what it sends, and keeps the order. */
export interface Port<Sent, Received> {
  send(batch: Sent): void;
  /** Returns the oldest batch that has arrived, without a turn of the event loop. Undefined if there is none. */
  take(): Received | undefined;
  /** Calls `arrived` from the event loop with each batch that `take` has not returned. */
  listen(arrived: (batch: Received) => void): void;
}

/**
 * Stands for one session, query or change of the cluster, and is never used twice. Ids of sessions would not do: a client
 * can move to another cluster, which gives the same id to a new session while calls for the former are on their way.
 */
export type Slot = number;

/** A call of the gateway. A `pulse` tells that the event loop of the application has turned, and how late. */
export type Call =
  | { readonly kind: 'open'; readonly slot: Slot; readonly request: OpenRequest }
  | { readonly kind: 'submit'; readonly slot: Slot; readonly request: SessionRequest }
  | { readonly kind: 'submitWith'; readonly slot: Slot; readonly release: Release; readonly write: Sequence }
  | { readonly kind: 'forget'; readonly slot: Slot; readonly sequence: Sequence }
  | { readonly kind: 'beat'; readonly slot: Slot; readonly counter: number }
  | { readonly kind: 'end'; readonly slot: Slot; readonly isLost: boolean }
  | { readonly kind: 'watchHold' | 'unwatchHold'; readonly slot: Slot; readonly hold: HoldName }
  | { readonly kind: 'query'; readonly slot: Slot; readonly query: Query; readonly hasSignal: boolean }
  | { readonly kind: 'withdrawQuery'; readonly slot: Slot }
  | { readonly kind: 'administer'; readonly slot: Slot; readonly request: AdminRequest }
  | { readonly kind: 'heldBack' }
  | { readonly kind: 'pulse'; readonly lateMs: number };

/**
 * A call of a `SessionListener`, or an outcome. `done` has that of a query, a change or a failed opening, packed if it is a
 * failure. A `tick` tells all sessions that the thread runs. `rerouted` stands for a call of the watchers of the route.
 */
export type Reply =
  | { readonly kind: 'opened'; readonly slot: Slot; readonly session: SessionId }
  | { readonly kind: 'answered'; readonly slot: Slot; readonly sequence: Sequence; readonly answer: Answer }
  | { readonly kind: 'beatAcknowledged'; readonly slot: Slot; readonly counter: number }
  | { readonly kind: 'keptAlive'; readonly slot: Slot; readonly sentAt: number }
  | { readonly kind: 'holdRevoked' | 'revokeRequested'; readonly slot: Slot; readonly hold: RevokedHold }
  | { readonly kind: 'contended'; readonly slot: Slot; readonly hold: HoldName }
  | { readonly kind: 'ended'; readonly slot: Slot; readonly end: ReportedEnd; readonly by: OperatorAction | undefined }
  | { readonly kind: 'tick' }
  | { readonly kind: 'rerouted' }
  | { readonly kind: 'done'; readonly slot: Slot; readonly ok: boolean; readonly outcome: unknown };

/** What the application reads from its gateway without waiting. See `Gateway` and `SessionDeps`. */
export interface GatewayFacts {
  readonly clusterId: string | undefined;
  readonly fleetTtlMs: number | undefined;
  readonly isCrowded: boolean | undefined;
  readonly isSealed: boolean | undefined;
  readonly level: number;
  readonly lastChangeIndex: number | undefined;
  readonly openRequestsMax: number | undefined;
  readonly pages: Gateway['pages'];
  readonly route: Route | undefined;
  readonly refusal: Failure | undefined;
  readonly stoppedBy: Failure | undefined;
  readonly outage: Failure | undefined;
}

/** The calls of one turn of the application. */
export interface Calls {
  /** By the clock of the application. */
  readonly sentAt: number;
  readonly calls: readonly Call[];
}

/** The replies of one turn of the thread. */
export interface Replies {
  /** By the clock of the thread. */
  readonly sentAt: number;
  /** `GatewayFacts`, packed. Undefined unless they have changed. They apply before the replies. */
  readonly facts: unknown;
  readonly replies: readonly Reply[];
}

/** The pause between two pulses or ticks, in milliseconds. It is never longer than that between two heartbeats. */
export const pulseMsFor = (heartbeatIntervalMs: number): number => Math.min(500, heartbeatIntervalMs);
