import type { Answer } from './answers.ts';
import type { OperatorAction, Sequence, SessionId } from './command.ts';
import type { Mode } from './lock-mode.ts';

/** Why a session has ended. `unknown` means that it never existed or that its end is not known any more. */
export type SessionEnd = 'closed' | 'expired' | 'superseded' | 'unknown';

/** A change caused by an applied command. All replicas emit the same events in the same order. */
export type TableEvent =
  | { readonly kind: 'session-opened'; readonly session: SessionId; readonly nonce: string; readonly ttlMs: number }
  /**
   * No session was opened. Either the limit of sessions is reached, or the run of its node is not the current one, or
   * an existing session has the same nonce and other arguments, or its TTL is longer than the founders allow.
   */
  | {
      readonly kind: 'session-refused';
      readonly nonce: string;
      readonly reason: 'limit-exceeded' | 'superseded' | 'mismatch' | 'ttl';
    }
  /** `by` is set if another session ended this one. */
  | {
      readonly kind: 'session-ended';
      readonly session: SessionId;
      readonly end: SessionEnd;
      readonly by?: OperatorAction;
    }
  | {
      readonly kind: 'answered';
      readonly session: SessionId;
      readonly sequence: Sequence;
      readonly answer: Answer;
    }
  | { readonly kind: 'granted'; readonly name: string; readonly session: SessionId; readonly token: number }
  | { readonly kind: 'released'; readonly name: string; readonly session: SessionId; readonly token: number }
  /** The mode of the hold has changed. After an upgrade, its token is different from `had`. */
  | {
      readonly kind: 'converted';
      readonly name: string;
      readonly session: SessionId;
      readonly had: number;
      readonly token: number;
      readonly mode: Mode;
    }
  /** The metadata of the hold has changed. */
  | {
      readonly kind: 'proclaimed';
      readonly name: string;
      readonly session: SessionId;
      readonly token: number;
      readonly metadata: string;
    }
  /**
   * A hold ended without a release. Without `reason` and `by`, it ended with its session. With `by`, it was forcibly
   * ended and its session continues. With the reason `handed-over`, the session in `by` has taken it over under a new
   * token. With the reason `overdue`, its time has passed, as measured by the leader or by its holder.
   */
  | {
      readonly kind: 'lost';
      readonly name: string;
      readonly session: SessionId;
      readonly token: number;
      readonly reason?: 'overdue' | 'handed-over' | undefined;
      readonly by?: OperatorAction;
    }
  /**
   * The session of a sticky hold has ended. The hold remains without a session until it is taken over or forcibly
   * ended.
   */
  | { readonly kind: 'orphaned'; readonly name: string; readonly session: SessionId; readonly token: number }
  /**
   * The loss of the hold with this token caused a lock delay. The lock is not granted during this time, which the
   * leader measures.
   */
  | { readonly kind: 'delayed'; readonly name: string; readonly token: number; readonly delayMs: number }
  /** The holder is asked to release the lock. */
  | {
      readonly kind: 'revoke-requested';
      readonly name: string;
      readonly session: SessionId;
      readonly token: number;
      readonly by: OperatorAction;
    }
  /** A process of a node has started. If `isCurrent` is false, its run or boot is outdated, and that node must stop. */
  | {
      readonly kind: 'started';
      readonly node: string;
      readonly incarnation: string;
      readonly run: number;
      readonly boot: string;
      readonly isCurrent: boolean;
    };
/** Receives the events of a command while it is being applied. Must not throw or apply commands. */
export type Emit = (event: TableEvent) => void;
