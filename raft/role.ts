import type { Member } from './config.ts';
import type { Refusal, Role } from './effects.ts';
import type { Proposal } from './input.ts';
import type { MemberChange } from './membership-change.ts';
import type { Message } from './message.ts';
import type { RaftState } from './raft-state.ts';
import type { PeerProgress } from './status.ts';
import type { MemberId } from './types.ts';

/** The change of role that a step results in. Only the core executes it. */
export type Transition =
  /** Stays in the current term. `deadline` continues an election timeout; if undefined, a new one begins. */
  | { readonly to: 'follower'; readonly leader: MemberId | undefined; readonly deadline: number | undefined }
  /**
   * `urgent`: the leader's process is known to have ended, so the election need not wait for a timeout. `votes`: who has
   * voted for this member in the current term, if it has campaigned without interruption since it entered that term.
   */
  | { readonly to: 'pre-candidate'; readonly urgent: boolean; readonly votes?: ReadonlySet<MemberId> | undefined }
  /**
   * Enters the next term. `urgent`: the leader's process is known to have ended, so a split vote need not wait for a
   * timeout. `transfer`: the leader asked for this election.
   */
  | { readonly to: 'candidate'; readonly urgent: boolean; readonly transfer: boolean }
  /** `granted`: the members that voted for this leader. */
  | { readonly to: 'leader'; readonly granted: ReadonlySet<MemberId> };

/** Become a follower without a known leader. */
export const leaderless: Transition = { to: 'follower', leader: undefined, deadline: undefined };

/** The behaviour of a member in one role. It holds only the state of that role and is discarded with it. */
export interface RoleState {
  readonly role: Role;
  /** The leader of the current term, if known. */
  readonly leader: MemberId | undefined;
  /** When the election timeout ends; undefined for a leader. */
  readonly deadline: number | undefined;
  /** When the next tick has work to do; may lie in the past. Ticks at other times are harmless. */
  readonly due: number;
  /**
   * There was contact with a live leader within the last election timeout, so votes for others are refused
   * (dissertation, 4.2.3).
   */
  readonly isSticky: boolean;
  /** This member's vote for another one has left within the last election timeout, and it has heard of no leader since. */
  readonly awaitsWinner: boolean;
  /** For a leader, the index of the first entry of its term. Otherwise undefined. */
  readonly opened: number | undefined;
  readonly progress: readonly PeerProgress[];
  /** Called once, right after the role has begun. */
  start(): Transition | undefined;
  /**
   * Processes a message of the current term, or a granted pre-vote for the next. Vote requests are handled by the core.
   */
  receive(message: Message): Transition | undefined;
  /** `wasPaused`: this process did not run for a while, so missing messages do not prove that a peer is silent. */
  tick(wasPaused: boolean): Transition | undefined;
  /** A further write is durable. */
  durable(): Transition | undefined;
  propose(proposal: Proposal): void;
  replace(id: number, member: Member, replaces: MemberId): void;
  changeMembers(id: number, change: MemberChange): void;
  updateAddress(id: number, member: Member): void;
  read(id: number, leadershipOnly: boolean): void;
  transfer(to: MemberId | undefined, isFinal: boolean): void;
  unreachable(peer: MemberId, refused: boolean): void;
  snapshotSent(to: MemberId, delivered: boolean): void;
  /** Called before effects are taken: sends the messages that result from all steps since the last call. */
  flush(): Transition | undefined;
  /** The role ends: refuses all reads that wait for it. */
  leave(): void;
}

export function refuseProposal(
  state: RaftState,
  id: number,
  why: { reason: Refusal; leader: MemberId | undefined },
): void {
  state.outbox.answerProposal({ id, kind: 'refused', reason: why.reason, leader: why.leader });
}

export function refuseRead(state: RaftState, id: number, leader: MemberId | undefined): void {
  state.outbox.answerRead({ id, kind: 'refused', leader });
}
