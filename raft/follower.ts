import { receiveAppend } from './append.ts';
import type { Member } from './config.ts';
import type { Proposal } from './input.ts';
import { violation } from './invariant.ts';
import { type Append, durableNotice, type Heartbeat, type Message, type ReadReply } from './message.ts';
import type { RaftState } from './raft-state.ts';
import { ReadRequests } from './read-index.ts';
import { type RoleState, refuseProposal, refuseRead, type Transition } from './role.ts';
import type { PeerProgress } from './status.ts';
import type { LogIndex, MemberId } from './types.ts';

/** Follows the leader, or waits until there is one (paper, 5.2). */
export class Follower implements RoleState {
  readonly role = 'follower';
  readonly opened: undefined;
  readonly progress: readonly PeerProgress[] = [];
  readonly #state: RaftState;
  readonly #reads: ReadRequests = new ReadRequests();
  /**
   * The leader of this term, if it is known. It never changes from one member to another. A member that cannot campaign
   * forgets it when `#deadline` passes.
   */
  #leader: MemberId | undefined;
  /** When the leader was last heard; minus infinity if this role has never known one. It never falls. */
  #heardAt: number;
  /** The time of the last tick, or of the start of this role. */
  #tickedAt: number;
  /**
   * When the election timeout ends. Contact with the leader begins a new one, and so does a vote that becomes durable.
   * A pause of the process can postpone it. Signs that the leader is gone can bring it forward.
   */
  #deadline: number;
  /**
   * The leader's host refuses connections, so its process has ended. Neither a campaign nor a vote for another member
   * need wait for the election timeout. Contact with the leader clears it.
   */
  #waived = false;
  /**
   * Up to here, this log agrees with that on the leader's disk, and the two copies are enough for a commit. It never
   * falls, and can be ahead of this member's own disk. It holds only for this term, and ends with this role.
   */
  #durableAtLeader: LogIndex = 0;
  /**
   * When this member cast a vote that is not durable yet. While it is set, no timeout begins a campaign. Undefined once
   * the vote is durable, or a leader was heard.
   */
  #votedAt: number | undefined;
  /** When that vote became durable, and so left; minus infinity before that. */
  #voteSentAt = Number.NEGATIVE_INFINITY;

  constructor(state: RaftState, leader: MemberId | undefined, deadline: number | undefined) {
    this.#state = state;
    this.#leader = leader;
    this.#heardAt = leader === undefined ? Number.NEGATIVE_INFINITY : state.now;
    this.#tickedAt = state.now;
    this.#deadline = deadline ?? state.electionDeadline();
    if (leader === undefined && state.votedFor !== undefined && !state.ballotIsDurable) this.#votedAt = state.now;
  }

  get leader(): MemberId | undefined {
    return this.#leader;
  }

  get deadline(): number {
    return this.#deadline;
  }

  get due(): number {
    return this.#deadline;
  }

  get isSticky(): boolean {
    const { now, options } = this.#state;
    return this.#leader !== undefined && !this.#waived && now - this.#heardAt < options.electionTimeout;
  }

  get awaitsWinner(): boolean {
    const { now, options } = this.#state;
    return this.#leader === undefined && now - this.#voteSentAt < options.electionTimeout;
  }

  start(): undefined {}

  receive(message: Message): Transition | undefined {
    switch (message.kind) {
      case 'append':
        this.#recordContact(message.from);
        this.#append(message);
        return undefined;
      case 'heartbeat':
        this.#recordContact(message.from);
        this.#heartbeat(message);
        return undefined;
      case 'timeout-now':
        return message.from === this.#leader && this.#state.isPromotable
          ? { to: 'candidate', urgent: false, transfer: true }
          : undefined;
      case 'read-reply':
        this.#readReply(message);
        return undefined;
      case 'read-request':
        this.#refuseReadRequest(message.from, message.read);
        return undefined;
      case 'pre-vote':
      case 'vote':
      case 'pre-vote-reply':
      case 'vote-reply':
      case 'append-reply':
      case 'heartbeat-reply':
        return undefined;
      default:
        return message satisfies never;
    }
  }

  tick(wasPaused: boolean): Transition | undefined {
    const { now, options } = this.#state;
    for (const id of this.#reads.expired(now - options.electionTimeout)) refuseRead(this.#state, id, this.#leader);
    if (wasPaused) this.#postponeAfterPause();
    this.#tickedAt = now;
    if (now < this.#deadline) return undefined;
    // The candidate cannot have won with a vote that has not left yet, so its election is not overdue.
    const mayCampaign = this.#state.isPromotable && this.#votedAt === undefined;
    if (mayCampaign) return { to: 'pre-candidate', urgent: this.#waived };
    // A learner cannot elect another leader, but must not go on naming one that is silent.
    this.#leader = undefined;
    // If the leader's process has ended and nobody has asked for a vote, the disks of the others may be stalled too.
    const waitsForDisk = this.#waived && this.#state.diskStalledAt !== undefined;
    this.#deadline = waitsForDisk
      ? now + (1 + this.#state.random()) * options.heartbeatInterval
      : this.#state.electionDeadline();
    return undefined;
  }

  durable(): undefined {
    if (this.#votedAt !== undefined && this.#state.ballotIsDurable) {
      this.#deadline = this.#state.deadlineAfterVote(this.#votedAt);
      this.#votedAt = undefined;
      this.#voteSentAt = this.#state.now;
    }
    this.#commitWithLeader();
  }

  propose({ id }: Proposal): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: this.#leader });
  }

  replace(id: number, _member: Member, _replaces: MemberId): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: this.#leader });
  }

  changeMembers(id: number): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: this.#leader });
  }

  updateAddress(id: number): void {
    refuseProposal(this.#state, id, { reason: 'not-leader', leader: this.#leader });
  }

  read(id: number): void {
    if (this.#leader === undefined || !this.#reads.ask(id)) refuseRead(this.#state, id, this.#leader);
  }

  transfer(): void {}

  unreachable(peer: MemberId, refused: boolean): void {
    if (!refused || peer !== this.#leader || this.#waived) return;
    const { now, options } = this.#state;
    this.#waived = true;
    this.#deadline = Math.min(this.#deadline, now + this.#state.random() * options.heartbeatInterval);
  }

  snapshotSent(): void {}

  flush(): undefined {
    const { now, self, term } = this.#state;
    if (this.#leader === undefined || !this.#reads.hasNews) return undefined;
    const read = this.#state.nextRead();
    this.#reads.send(read, now);
    this.#state.post({ kind: 'read-request', from: self, to: this.#leader, term, read });
    return undefined;
  }

  leave(): void {
    for (const id of this.#reads.drain()) refuseRead(this.#state, id, undefined);
  }

  /**
   * Another member has timed out, but cannot get this one's vote. If the leader stays silent, the random part of the election
   * timeout would only prolong the time without one. Among more than three voters, it keeps those that refuse from splitting
   * the vote.
   */
  shortenTimeout(): void {
    const { now, options, membership } = this.#state;
    if (this.#leader === undefined || membership.configuration.voters.length > 3) return;
    const earliest = Math.max(now, this.#heardAt + options.electionTimeout);
    this.#deadline = Math.min(this.#deadline, earliest + this.#state.random() * options.heartbeatInterval);
  }

  /** Records contact with the leader of this term. */
  follow(leader: MemberId): void {
    this.#recordContact(leader);
  }

  /**
   * A leader that was heard until the pause may have stalled too, and must then read all that its clients have sent. So that pause
   * does not count towards the timeout. After any other, a live leader still needs a moment to reach this process. The jitter
   * separates nodes that resume together.
   */
  #postponeAfterPause(): void {
    const { now, options } = this.#state;
    const pausedAt = Math.max(this.#tickedAt, this.#heardAt);
    const wasLeaderAlive = !this.#waived && pausedAt - this.#heardAt < options.electionTimeout / 2;
    if (wasLeaderAlive) this.#deadline += now - pausedAt;
    this.#deadline = Math.max(this.#deadline, now + (2 + this.#state.random()) * options.heartbeatInterval);
  }

  #recordContact(leader: MemberId): void {
    this.#leader ??= leader;
    if (this.#leader !== leader) violation(`${this.#leader} and ${leader} lead one term`);
    this.#heardAt = this.#state.now;
    this.#waived = false;
    this.#votedAt = undefined;
    this.#deadline = this.#state.electionDeadline();
  }

  #append(message: Append): void {
    const agrees = receiveAppend(this.#state, message);
    if (!agrees || message.request !== durableNotice) return;
    this.#durableAtLeader = Math.max(this.#durableAtLeader, message.prevIndex);
    this.#commitWithLeader();
  }

  /**
   * Commits what is durable both here and at the leader. This is the leader's own rule, applied one round trip earlier. As
   * there, copies count only for an entry of the current term (paper, 5.4.2).
   */
  #commitWithLeader(): void {
    const { commit, durableIndex, log, term } = this.#state;
    const reached = Math.min(this.#durableAtLeader, durableIndex);
    if (reached > commit && log.agreesAt(reached, term)) this.#state.commitTo(reached);
  }

  #heartbeat(message: Heartbeat): void {
    const { commit, log, self, term } = this.#state;
    // The leader never sends a commit index above what this member acknowledged. If it is beyond the log, the disk lost
    // entries. It is then ignored, and the leader detects the loss with its next append.
    if (message.commit > commit && message.commit <= log.last.index) this.#state.commitTo(message.commit);
    // The reply only says that this member has entered no later term. That is true even if the present one is not durable yet,
    // and a new leader could not keep its quorum if it had to wait for a slow disk.
    if (message.round > 0)
      this.#state.postAtOnce({ kind: 'heartbeat-reply', from: self, to: message.from, term, round: message.round });
  }

  #readReply(message: ReadReply): void {
    if (message.from !== this.#leader) return;
    const { index, term } = message;
    for (const id of this.#reads.answered(message.read)) {
      if (index === undefined) refuseRead(this.#state, id, this.#leader);
      else this.#state.outbox.answerRead({ id, kind: 'confirmed', index, term });
    }
  }

  #refuseReadRequest(to: MemberId, read: number): void {
    const { self, term } = this.#state;
    this.#state.post({ kind: 'read-reply', from: self, to, term, read, index: undefined });
  }
}
