import type { LogWrite, SnapshotHead } from './log-write.ts';
import type { Message } from './message.ts';
import type { Entry, HardState, LogIndex, MemberId, Position, Term } from './types.ts';

/** The work that the core asks its driver to do. It begins `persist`, and then follows the order of the fields. */
export interface Effects {
  /** Can be sent at once: these messages depend on no pending write. */
  readonly send: readonly Message[];
  readonly persist: Persist | undefined;
  /** Committed entries in order, each exactly once. The driver reports progress with an `applied` input. */
  readonly apply: readonly Entry[];
  readonly proposals: readonly ProposalAnswer[];
  readonly reads: readonly ReadAnswer[];
  /**
   * Peers that need entries which the log does not hold any more. The driver sends each the newest snapshot and reports
   * the end with `snapshot-sent`. A peer has at most one transfer at a time.
   */
  readonly snapshots: readonly MemberId[];
}

/** One write for the disk, and the messages that must wait for it. */
export interface Persist {
  /** Rises by one with each write. The `durable` input refers to it. */
  readonly id: number;
  readonly write: LogWrite;
  /** Send these only when `write` and all writes before it are durable. */
  readonly thenSend: readonly Message[];
}

/** The result of a `propose`, `replace`, `change-members` or `update-address` input. Each input gets exactly one. */
export type ProposalAnswer =
  /**
   * The entry is in the leader's log at (index, term). It may still be lost: the outcome is known when `index` is
   * applied.
   */
  | { readonly id: number; readonly kind: 'accepted'; readonly index: LogIndex; readonly term: Term }
  /** The entry was certainly not appended. */
  | { readonly id: number; readonly kind: 'refused'; readonly reason: Refusal; readonly leader: MemberId | undefined };

/** Why a proposal was not appended. */
export type Refusal =
  | 'not-leader'
  /** The leader has had no contact with a quorum for half an election timeout. */
  | 'no-quorum'
  /** The uncommitted entries have reached their limit of bytes or count. */
  | 'overloaded'
  | 'transferring'
  /** Another configuration change is in progress, or this term has no committed entry yet. */
  | 'change-in-progress'
  /** The change is invalid: the member is unknown or already present, or the address is unchanged or not valid. */
  | 'bad-change'
  /** A learner that would become a voter does not have the whole log yet, or is silent. */
  | 'not-caught-up'
  /** The leader has no contact with a majority of the new voters, so nothing would be committed after the change. */
  | 'no-new-quorum';

/** The result of a `read` input. Each input gets exactly one. */
export type ReadAnswer =
  /** A read is linearizable once the local state machine has applied `index`. */
  | { readonly id: number; readonly kind: 'confirmed'; readonly index: LogIndex; readonly term: Term }
  | { readonly id: number; readonly kind: 'refused'; readonly leader: MemberId | undefined };

/** The role of a member (paper, 5.1; pre-candidates: dissertation, 9.6). */
export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/** The stored state from which the core starts. */
export interface Restored {
  readonly hardState: HardState;
  /** The newest durable checkpoint or snapshot. Its `position` is committed and applied. */
  readonly checkpoint: SnapshotHead;
  /** The position just before `entries`. It is not above the position of the checkpoint. */
  readonly base: Position;
  /** All stored entries, contiguous from `base.index + 1`. They may begin before the checkpoint. */
  readonly entries: readonly Entry[];
}
