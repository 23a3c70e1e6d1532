import type { OperatorAction, SessionId } from '../commands/index.ts';

/** Why a hold ended without a release, as far as the log tells. */
export type LossCause =
  /** The leader heard nothing of the session for its TTL. */
  | 'expired'
  /** The holder gave its session up, because no heartbeat was acknowledged in time, or its `close` ran out of time. */
  | 'abandoned'
  /** The holder closed its session with the hold in it. A holder that cannot report `abandoned` does the same. */
  | 'closed'
  /** The node of the session started again. */
  | 'superseded'
  /** Its `maxHold` passed, as measured by the leader or by the holder. */
  | 'overdue'
  /** The others are the work of another session, which `by` names. */
  | 'session-closed'
  | 'force-released'
  | 'stolen'
  | 'handed-over';

/** A hold that ended without a release. It has plain values only, so it can be sent as JSON. */
export interface Loss {
  readonly name: string;
  readonly token: number;
  /** The session of the holder; 0 for a sticky hold that had none. */
  readonly session: SessionId;
  readonly label: string;
  /** The node in whose process the session was opened; null for a remote client. */
  readonly node: string | null;
  /** The TTL of the session. */
  readonly ttlMs: number;
  /** The index of the log entry that ended the hold. */
  readonly index: number;
  /** In milliseconds since 1970, by the clock of the leader. */
  readonly time: number;
  /** A `LossCause`. Nodes of later versions may know more. */
  readonly cause: string;
  readonly by: OperatorAction | null;
}

/** Asks for the losses that a node remembers. The answer is `RecentLosses`. */
export interface LossesQuery {
  readonly kind: 'losses';
  /** Only locks whose names start with this; empty: all locks. */
  readonly prefix: string;
  /** Only the lock whose name is `prefix`. */
  readonly isExact: boolean;
  /** Only losses of this many milliseconds before the present of the node. Undefined: all. */
  readonly withinMs: number | undefined;
  /** The most losses in the answer. A remote client can ask for `lossesListedMax`. */
  readonly limit: number;
}

export const lossesListedMax = 200;

export interface RecentLosses {
  /** The latest losses that match, the newest first. */
  readonly losses: readonly Loss[];
  /** How many match, also beyond the limit. */
  readonly count: number;
  /** The same by cause. Causes without a loss are left out. */
  readonly countsByCause: Readonly<Record<string, number>>;
  /** The node remembers every loss after this time, in milliseconds since 1970. It may remember some earlier ones. */
  readonly since: number;
}

/** The answer for all losses that match. */
export function recentLossesOf(matching: readonly Loss[], limit: number, since: number): RecentLosses {
  const countsByCause: Record<string, number> = {};
  for (const { cause } of matching) countsByCause[cause] = (countsByCause[cause] ?? 0) + 1;
  return { losses: matching.slice(0, limit), count: matching.length, countsByCause, since };
}
