import type { Member } from './config.ts';
import { isVoter, membersOf } from './config.ts';
import type { Proposal } from './input.ts';
import type { Message } from './message.ts';
import { isQuorum } from './quorum.ts';
import type { RaftState } from './raft-state.ts';
import { leaderless, type RoleState, refuseProposal, refuseRead, type Transition } from './role.ts';
import type { PeerProgress } from './status.ts';
import type { MemberId } from './types.ts';

/** What kind of campaign this is, and why it began. */
export interface CampaignKind {
  /**
   * A `pre-candidate` asks whether it could win, without raising its term. A `candidate` asks for votes in a new term.
   */
  readonly stage: 'pre-candidate' | 'candidate';
  readonly urgent: boolean;
  readonly transfer: boolean;
  /** See `Transition`. */
  readonly votes?: ReadonlySet<MemberId> | undefined;
}

/** Campaigns for leadership (paper, 5.2; dissertation, 9.6). */
export class Candidate implements RoleState {
  readonly role: 'pre-candidate' | 'candidate';
  readonly leader: undefined;
  readonly opened: undefined;
  readonly isSticky = false;
  readonly awaitsWinner = false;
  readonly progress: readonly PeerProgress[] = [];
  readonly #state: RaftState;
  readonly #campaign: CampaignKind;
  /**
   * Who has granted its vote in this campaign. A `candidate` is in it only once its own vote is durable. It only grows.
   */
  readonly #granted: Set<MemberId> = new Set();
  /** The votes of the current term, for a pre-candidate whose candidacy has timed out. It only grows. */
  readonly #votes: Set<MemberId> | undefined;
  readonly #beganAt: number;
  /**
   * When this campaign has failed. A pause of the process can postpone it. It begins anew when a candidate's own vote
   * becomes durable, or if it passes before that.
   */
  #deadline: number;

  constructor(state: RaftState, campaign: CampaignKind) {
    this.#state = state;
    this.#campaign = campaign;
    this.role = campaign.stage;
    this.#votes = campaign.votes && new Set(campaign.votes);
    this.#beganAt = state.now;
    const soon = state.now + (1 + state.random()) * state.options.heartbeatInterval;
    this.#deadline = this.#repeatsSoon ? soon : state.electionDeadline();
  }

  get deadline(): number {
    return this.#deadline;
  }

  get due(): number {
    return this.#deadline;
  }

  start(): Transition | undefined {
    const { self, term, log, membership } = this.#state;
    const { index: lastIndex, term: lastTerm } = log.last;
    const configIndex = membership.effective.index;
    for (const { id: to } of membersOf(membership.configuration)) {
      if (to === self || !isVoter(membership.configuration, to)) continue;
      const log = { lastIndex, lastTerm, configIndex };
      if (this.role === 'pre-candidate') this.#state.post({ kind: 'pre-vote', from: self, to, term: term + 1, ...log });
      else this.#state.post({ kind: 'vote', from: self, to, term, ...log, transfer: this.#campaign.transfer });
    }
    return this.#voteForSelf();
  }

  receive(message: Message): Transition | undefined {
    const { term } = this.#state;
    switch (message.kind) {
      case 'pre-vote-reply':
        if (this.role !== 'pre-candidate' || !message.granted || message.term !== term + 1) return undefined;
        return this.#count(message.from);
      case 'vote-reply':
        // A refusal decides nothing: it may answer the request of an earlier term, and the grant may follow.
        if (!message.granted) return undefined;
        return this.role === 'candidate' ? this.#count(message.from) : this.#countLateVote(message.from);
      case 'read-request': {
        const { from: to, read } = message;
        this.#state.post({ kind: 'read-reply', from: this.#state.self, to, term, read, index: undefined });
        return undefined;
      }
      case 'append':
      case 'heartbeat':
      case 'pre-vote':
      case 'vote':
      case 'append-reply':
      case 'heartbeat-reply':
      case 'timeout-now':
      case 'read-reply':
        return undefined;
      default:
        return message satisfies never;
    }
  }

  tick(wasPaused: boolean): Transition | undefined {
    const { now, options } = this.#state;
    if (wasPaused) {
      const anchor = now + (2 + this.#state.random()) * options.heartbeatInterval;
      this.#deadline = Math.max(this.#deadline, anchor);
    }
    if (now < this.#deadline) return undefined;
    // No voter has been asked yet, because the requests wait for the disk.
    if (!this.#granted.has(this.#state.self)) {
      this.#deadline = this.#state.electionDeadline();
      return undefined;
    }
    if (!this.#state.isPromotable) return leaderless;
    const votes = this.role === 'candidate' ? this.#granted : this.#votes;
    return { to: 'pre-candidate', urgent: this.#repeatsSoon, votes };
  }

  durable(): Transition | undefined {
    return this.#voteForSelf();
  }

  propose({ id }: Proposal): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: undefined });
  }

  replace(id: number, _member: Member, _replaces: MemberId): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: undefined });
  }

  changeMembers(id: number): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: undefined });
  }

  updateAddress(id: number): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: undefined });
  }

  read(id: number): void {
    refuseRead(this.#state, id, undefined);
  }

  transfer(): void {}

  unreachable(): void {}

  snapshotSent(): void {}

  flush(): undefined {}

  leave(): void {}

  /**
   * `rival` is a candidate of the same term. Among three voters, that can leave nobody to decide:
   *
   *   1. The leader `c` is killed. `a` and `b` campaign at the same moment, and each grants the other's pre-vote.
   *   2. Each votes for itself, so neither can win this term.
   *   3. `a` has the lower id, and begins the next term at once instead of after a timeout. `b` votes for it there.
   *
   * The rival's request stands in for a pre-vote. The new campaign is not urgent, so this happens only once.
   */
  meetRival(rival: MemberId): Transition | undefined {
    const { self, membership, isPromotable } = this.#state;
    const areQuorum = isQuorum(membership.configuration, new Set([self, rival]));
    const isSplit = this.#campaign.urgent && areQuorum;
    return isSplit && self < rival && isPromotable ? { to: 'candidate', urgent: false, transfer: false } : undefined;
  }

  /** Other members may notice the loss of the leader slightly later, so an urgent pre-vote is repeated soon. */
  get #repeatsSoon(): boolean {
    return this.#campaign.urgent && this.role === 'pre-candidate';
  }

  /**
   * A vote for oneself counts only once it is durable, like any other vote. A pre-vote is not binding and counts at
   * once.
   */
  #voteForSelf(): Transition | undefined {
    const { self, ballotIsDurable } = this.#state;
    if (this.#granted.has(self)) return undefined;
    if (this.role === 'candidate') {
      if (!ballotIsDurable) return undefined;
      this.#deadline = this.#state.deadlineAfterVote(this.#beganAt);
    }
    return this.#count(self);
  }

  /**
   * A pre-vote changes neither the term nor the log, so a vote that had to wait for a slow disk is as valid as a timely one.
   *
   * The votes are forgotten in every other role, and at a restart. A leader sends entries before they are on its own disk, so
   * one that won its term a second time could write other entries at the same positions.
   */
  #countLateVote(from: MemberId): Transition | undefined {
    const granted = this.#votes?.add(from);
    if (granted === undefined) return undefined;
    const hasWon = isQuorum(this.#state.membership.configuration, granted);
    return hasWon ? { to: 'leader', granted } : undefined;
  }

  #count(from: MemberId): Transition | undefined {
    if (!isQuorum(this.#state.membership.configuration, this.#granted.add(from))) return undefined;
    if (this.role === 'candidate') return { to: 'leader', granted: this.#granted };
    return this.#state.isPromotable ? { to: 'candidate', urgent: this.#campaign.urgent, transfer: false } : leaderless;
  }
}
