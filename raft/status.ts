import type { Configuration } from './config.ts';
import type { Role } from './effects.ts';
import type { LogIndex, MemberId, Term } from './types.ts';

/** The state of the core for operators, metrics and the driver. */
export interface CoreStatus {
  readonly self: MemberId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: MemberId | undefined;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly durableIndex: LogIndex;
  readonly commitIndex: LogIndex;
  readonly appliedIndex: LogIndex;
  /** Bytes of log payload in memory. */
  readonly logBytes: number;
  readonly configIndex: LogIndex;
  readonly configuration: Configuration;
  /** This member is the leader and has applied an entry of its own term, so its lock table is current. */
  readonly leads: boolean;
  /** Empty unless this member is the leader. */
  readonly progress: readonly PeerProgress[];
}

export interface PeerProgress {
  readonly id: MemberId;
  readonly match: LogIndex;
  readonly mode: 'probe' | 'replicate' | 'snapshot';
  /** The newest heartbeat round of this term that the peer has answered; 0 if there is none. */
  readonly round: number;
  /**
   * The peer's log is shorter than what it once acknowledged, so its disk lost data. It does not count towards any
   * quorum.
   */
  readonly reverted: boolean;
  /** When the peer last answered this leader, on the clock of the core; -Infinity if it never has. */
  readonly contactAt: number;
  /** The peer answers and has caught up, so that a change of members can give it a vote now. */
  readonly mayVote: boolean;
}
