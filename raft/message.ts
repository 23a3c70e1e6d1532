import type { Entry, LogIndex, MemberId, Term } from './types.ts';

interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  /** The sender's term. In a pre-vote request and its grant, the term of the possible election. */
  readonly term: Term;
}

/** Asks whether the sender could win an election, without raising anybody's term (dissertation, 9.6). */
export interface PreVote extends Envelope {
  readonly kind: 'pre-vote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * Index of the sender's configuration. With it, a voter that does not know the sender can tell a new member from a
   * removed one.
   */
  readonly configIndex: LogIndex;
}

/**
 * A grant has the term of the request. A refusal has the voter's own term, which may be higher and then updates the
 * candidate.
 */
export interface PreVoteReply extends Envelope {
  readonly kind: 'pre-vote-reply';
  readonly granted: boolean;
}

/** Asks for a vote in `term` (paper, 5.2). Sent only when the candidate's own term and vote are durable. */
export interface Vote extends Envelope {
  readonly kind: 'vote';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly configIndex: LogIndex;
  /** The leader asked for this election, so a voter that still has a live leader may grant it (dissertation, 4.2.3). */
  readonly transfer: boolean;
}

/** A grant is sent only when the vote is durable. */
export interface VoteReply extends Envelope {
  readonly kind: 'vote-reply';
  readonly granted: boolean;
}

/** Log entries, or an empty probe for the position where the logs agree (paper, 5.3). */
export interface Append extends Envelope {
  readonly kind: 'append';
  /** Numbered by the leader, rising within its term, or one of the notices below. The reply repeats it. */
  readonly request: number;
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  /** Contiguous from `prevIndex + 1`, with terms that never fall. Empty in a probe. */
  readonly entries: readonly Entry[];
  /** The leader's commit index. The receiver must not commit beyond the last entry that this message verified. */
  readonly commit: LogIndex;
}

/** The `request` of an empty append that only announces the commit index. It needs no reply. */
export const commitNotice: number = Number.MAX_SAFE_INTEGER;

/**
 * The `request` of an empty append which says that the leader's log is durable up to `prevIndex`, and that the leader and
 * the receiver are a quorum. So the receiver can commit these entries as soon as they are durable there. It needs no reply.
 */
export const durableNotice: number = commitNotice - 1;

export type AppendReply = AppendAccepted | AppendRejected;

/** The log of `from` is durable up to `match` and equal to the leader's log up to there. */
export interface AppendAccepted extends Envelope {
  readonly kind: 'append-reply';
  readonly accepted: true;
  readonly request: number;
  readonly match: LogIndex;
}

/** `from` has no entry at `prevIndex` with term `prevTerm`. The hint says where the leader should try next. */
export interface AppendRejected extends Envelope {
  readonly kind: 'append-reply';
  readonly accepted: false;
  /** That of the append, or 0 for an append or a snapshot of an earlier term. */
  readonly request: number;
  /** The `prevIndex` that was refused. It distinguishes a late refusal from a current one. */
  readonly prevIndex: LogIndex;
  /** The largest index where the logs may agree, and the term of `from` there. */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
  /** The last index in the log of `from`. If it is below the leader's `match`, that member lost log entries. */
  readonly lastIndex: LogIndex;
}

/** Sent apart from appends, so that a large append never delays it. */
export interface Heartbeat extends Envelope {
  readonly kind: 'heartbeat';
  /**
   * The smaller of the receiver's match and the commit index, so that it never exceeds what the receiver is known to
   * have.
   */
  readonly commit: LogIndex;
  /**
   * The leader's round counter, which starts above `roundsBefore(term)`. A reply to round n confirms all reads that were
   * asked before round n was sent. 0 means that the message only announces the commit index and needs no reply.
   */
  readonly round: number;
}

/**
 * Each term has its own range of rounds, which begins after this number. So a leader knows a reply to a heartbeat of an earlier
 * term even if it repeats the round. A range lasts for three years at 10,000 rounds a second.
 * It is used again after 4,096 terms, so that rounds stay safe integers.
 */
export const roundsBefore = (term: Term): number => (1 + (term % 4096)) * 2 ** 40;

export interface HeartbeatReply extends Envelope {
  readonly kind: 'heartbeat-reply';
  /** That of the heartbeat, or 0 if it was of an earlier term. */
  readonly round: number;
}

/** Tells the receiver to campaign at once, without a pre-vote. */
export interface TimeoutNow extends Envelope {
  readonly kind: 'timeout-now';
}

/** A follower asks the leader for a read index. */
export interface ReadRequest extends Envelope {
  readonly kind: 'read-request';
  /**
   * The follower's own counter, which only matches replies to requests. The leader confirms reads by its own rounds.
   */
  readonly read: number;
}

/** `index` is undefined if the receiver cannot answer: it is not the leader, or it is transferring leadership. */
export interface ReadReply extends Envelope {
  readonly kind: 'read-reply';
  readonly read: number;
  readonly index: LogIndex | undefined;
}

export type Message =
  | PreVote
  | PreVoteReply
  | Vote
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | TimeoutNow
  | ReadRequest
  | ReadReply;
