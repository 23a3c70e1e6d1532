import type { OperatorAction, Sequence, SessionEnd, SessionId, TableEvent } from '../commands/index.ts';

/** The position of an event in the log. It is the same on every node, rises, and is never used twice. */
export interface EventPosition {
  /** The index of the log entry that caused the event. */
  readonly index: number;
  /** The number of the event within its entry, from 0. `wholeEntry` means the end of the entry. */
  readonly place: number;
  /** The cluster whose log this is. Events have it. A position without it is taken to be from the present cluster. */
  readonly clusterId?: string | undefined;
}

/** As a `place`: after all events of the entry. */
export const wholeEntry: number = Number.MAX_SAFE_INTEGER;

/** An event without its position. It has plain values only, so it can be sent as JSON. */
export type EventBody =
  /**
   * `converted`: the mode of the hold changed, and its token if it was upgraded; `had` is the former token.
   * `proclaimed`: the holder replaced the `metadata`.
   */
  | (TableEvent & {
      readonly kind: 'granted' | 'converted' | 'proclaimed' | 'released' | 'lost' | 'orphaned' | 'revoke-requested';
    })
  /** An acquire or upgrade joined the queue of a lock, or left it without a grant. */
  | {
      readonly kind: 'queued' | 'cancelled';
      readonly name: string;
      readonly session: SessionId;
      /** The number of the request within its session. It distinguishes several requests for the same lock. */
      readonly sequence: Sequence;
    }
  | {
      readonly kind: 'session-opened';
      readonly session: SessionId;
      readonly label: string;
      /** The node in whose process the session was opened; null for a remote client. */
      readonly node: string | null;
      readonly ttlMs: number;
    }
  /** `by`: the administrator who closed the session, if any. */
  | {
      readonly kind: 'session-ended';
      readonly session: SessionId;
      readonly end: SessionEnd;
      readonly by?: OperatorAction;
    }
  /**
   * The members of the cluster from here on. During a change of the configuration, the voters of both configurations
   * are included.
   */
  | {
      readonly kind: 'membership';
      readonly members: readonly { readonly id: string; readonly address: string; readonly voter: boolean }[];
    };

/**
 * Something that happened to a lock, a session or the members, told apart by `kind`. docs/events.md lists the kinds and
 * their fields.
 */
export type ClusterEvent = EventPosition &
  EventBody & {
    /** The time in milliseconds since 1970, from the clocks of the leaders. For display only. */
    readonly time: number;
  };

/** How long a query waits for an event. An empty answer moves the reader's position on, and frees polls of lost readers. */
export const longPollMs = 2_000;

/** Asks for the events after a position. The answer is an `EventsAnswer`. */
export interface EventsQuery {
  readonly kind: 'events';
  /** Only events of locks whose names start with this; empty: all events. */
  readonly prefix: string;
  /** Absent: returns no events, but the current position of the node. */
  readonly after: EventPosition | undefined;
  /** If more events are waiting than an ordinary page has, the page may go on up to about this size. */
  readonly pageBytes?: number;
  /** Shortens the wait for an event from `longPollMs` to this many milliseconds. */
  readonly waitMs?: number;
  /** Whether `after` is the end of a page. It is not sent to nodes, and neither is the cluster of `after`. */
  readonly followsPage?: boolean;
}

/**
 * Events in the order of the log, perhaps none, or `EventsGap` if the events after the position are not available any
 * more.
 */
export type EventsAnswer = EventsPage | EventsGap;

export interface EventsPage {
  readonly events: readonly ClusterEvent[];
  /** The position for the next query. All matching events up to it have been returned. */
  readonly next: EventPosition;
}

export interface EventsGap {
  /** Events are available from this log index on. */
  readonly firstIndex: number;
  /** Set by a client whose session has ended before the start of the reader was known; see `EventStarts`. */
  readonly isStartLate?: boolean | undefined;
}

export const isBefore = (a: EventPosition, b: EventPosition): boolean =>
  a.index < b.index || (a.index === b.index && a.place < b.place);

export const laterOf = (a: EventPosition, b: EventPosition): EventPosition => (isBefore(a, b) ? b : a);
