import type { PreVote, Vote } from './message.ts';
import type { RaftState } from './raft-state.ts';
import type { RoleState } from './role.ts';

/** The response to a vote request. */
export interface VoteDecision {
  /** Whether this member adopts the term of the request, even if it refuses the vote. */
  readonly raises: boolean;
  readonly granted: boolean;
}

/** Whether this member would vote for the sender in that term. Changes no state. */
export function decidePreVote(state: RaftState, role: RoleState, request: PreVote): boolean {
  return (
    request.term > state.term &&
    !isElectionOpen(state, role, request) &&
    isEligible(state, request) &&
    mayReplaceLeader(role, request) &&
    isUpToDate(state, request)
  );
}

/** Decides on a vote (paper, 5.2 and 5.4.1). A refusal without `raises` changes no state. */
export function decideVote(state: RaftState, role: RoleState, request: Vote): VoteDecision {
  const none: VoteDecision = { raises: false, granted: false };
  if (request.term < state.term || !isEligible(state, request)) return none;
  if (request.term > state.term) {
    if (!mayReplaceLeader(role, request) && !request.transfer) return none;
    return { raises: true, granted: isUpToDate(state, request) };
  }
  // In the current term, a member votes for one candidate only, and for none if it knows a leader. A repeated request
  // of the same candidate is granted again.
  const isFree = state.votedFor === undefined || state.votedFor === request.from;
  return { raises: false, granted: isFree && role.leader === undefined && isUpToDate(state, request) };
}

/**
 * A member supports no new election while it writes its term or vote. Once its vote has left, it gives its candidate an election
 * timeout to win. Otherwise slow disks could prevent every election:
 *
 *   1. `a` and `b` are candidates. The others vote for `a`, and take seconds to write that.
 *   2. `b` times out, and asks for pre-votes. The answers wait for the same writes.
 *   3. The writes end. `a` wins, and at the same moment `b` begins the next term, which deposes `a`.
 */
function isElectionOpen(state: RaftState, role: RoleState, request: PreVote): boolean {
  return !state.ballotIsDurable || (role.awaitsWinner && request.from !== state.votedFor);
}

/**
 * Whether the sender can be a member. The local configuration does not decide this alone, because it may be outdated.
 * But a sender that it does not contain, and that cannot have a newer configuration, was removed.
 */
function isEligible(state: RaftState, request: PreVote | Vote): boolean {
  return state.membership.knows(request.from) || mayHaveNewerConfiguration(state, request);
}

/**
 * Indexes can be compared only if both logs end in the same term, because one is then a prefix of the other. Otherwise
 * the log with the earlier term may end with a change that was never committed, at any index.
 */
function mayHaveNewerConfiguration(state: RaftState, request: PreVote | Vote): boolean {
  const { term } = state.log.last;
  return request.lastTerm === term ? request.configIndex > state.membership.effective.index : request.lastTerm > term;
}

/**
 * Candidates must not disturb a live leader (dissertation, 4.2.3). If the leader itself asks for votes in a later term,
 * it has stepped down.
 */
function mayReplaceLeader(role: RoleState, request: PreVote | Vote): boolean {
  return !role.isSticky || role.leader === request.from;
}

/** Compares the last term first, then the last index. */
function isUpToDate(state: RaftState, request: PreVote | Vote): boolean {
  const { index, term } = state.log.last;
  return request.lastTerm > term || (request.lastTerm === term && request.lastIndex >= index);
}
