import { Candidate } from './candidate.ts';
import type { Effects, Restored } from './effects.ts';
import { Follower } from './follower.ts';
import type { Input } from './input.ts';
import { InvariantViolation, invariant, violation } from './invariant.ts';
import { Leader } from './leader.ts';
import type { SnapshotHead } from './log-write.ts';
import type { Message, PreVote, Vote } from './message.ts';
import type { CoreOptions } from './options.ts';
import { RaftState } from './raft-state.ts';
import type { RoleState, Transition } from './role.ts';
import type { CoreStatus } from './status.ts';
import type { MemberId, Term } from './types.ts';
import { decidePreVote, decideVote } from './vote-decision.ts';

type Received = Extract<Input, { kind: 'snapshot-received' }>;

/**
 * One member of a Raft group, without clock, disk or network. `step` accepts an event, and `take` returns the resulting
 * work. It is deterministic: the same inputs give the same effects. When an invariant of the algorithm is broken, the
 * call throws an `InvariantViolation`, and so does every later call. The node must then stop and leave its data as they
 * are.
 */
export class Core {
  readonly #state: RaftState;
  readonly #options: CoreOptions;
  /** The current role; undefined only before the first step. After that, only `#become` replaces it. */
  #role: RoleState | undefined;
  /** The time of the last tick, or of the first step. A long gap to the next tick shows that the process was paused. */
  #tickedAt = 0;
  /** What has stopped the core. Once it is set, it stays, and `step` and `take` throw it. */
  #failure: InvariantViolation | undefined;
  /** A cache of `status`. Each `step` and `take` clears it first, so it is never out of date. */
  #status: CoreStatus | undefined;
  /** `take` has returned all messages and writes. Only an input or a later time adds some, and no role reads what is applied. */
  #isFlushed = false;

  /** `restored` is the state read from the store. `options.seed` should differ between nodes and between runs. */
  constructor(options: CoreOptions, restored: Restored) {
    this.#options = options;
    this.#state = new RaftState(options, restored);
  }

  /** Processes one input at `now` (monotonic milliseconds). Network faults, crashes and stalls never make it throw. */
  step(input: Input, now: number): void {
    this.#enter();
    try {
      const isInOrder = now >= this.#state.now || this.#role === undefined;
      if (!isInOrder) violation(`time went back from ${this.#state.now} to ${now}`);
      if (input.kind !== 'applied' || now !== this.#state.now) this.#isFlushed = false;
      this.#state.now = now;
      this.#become(this.#handle(input, this.#current()));
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /**
   * Returns the pending work once, or undefined if there is none. Call it once after all inputs of a turn. Committed entries
   * beyond the first `applyMax` are left for later calls.
   */
  take(applyMax: number = Number.POSITIVE_INFINITY): Effects | undefined {
    this.#enter();
    try {
      if (this.#role === undefined) return undefined;
      if (this.#isFlushed && !this.#state.hasUnhanded) return undefined;
      const transition = this.#role.flush();
      this.#isFlushed = transition === undefined;
      this.#become(transition);
      return this.#gather(applyMax);
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /**
   * When the next tick has work to do, on the clock of `step`; undefined before the first step. Ticks at other times
   * are harmless.
   */
  get due(): number | undefined {
    return this.#role?.due;
  }

  get role(): CoreStatus['role'] {
    return this.#role?.role ?? 'follower';
  }

  get term(): CoreStatus['term'] {
    return this.#state.term;
  }

  get leader(): CoreStatus['leader'] {
    return this.#role?.leader;
  }

  get leads(): CoreStatus['leads'] {
    const opened = this.#role?.opened;
    return opened !== undefined && this.#state.applied >= opened;
  }

  get commitIndex(): CoreStatus['commitIndex'] {
    return this.#state.commit;
  }

  get durableIndex(): CoreStatus['durableIndex'] {
    return this.#state.durableIndex;
  }

  get configIndex(): CoreStatus['configIndex'] {
    return this.#state.membership.effective.index;
  }

  get configuration(): CoreStatus['configuration'] {
    return this.#state.membership.effective.configuration;
  }

  /** Whether the configuration of the checkpoint, or a later one in the log, has this member. */
  get wasMember(): boolean {
    return this.#state.membership.hasKnown(this.#state.self);
  }

  /** A copy of the current state. Code that runs for each request reads the single fields above instead. */
  get status(): CoreStatus {
    this.#status ??= this.#statusNow;
    return this.#status;
  }

  get #statusNow(): CoreStatus {
    const { self, term, log, membership, durableIndex, commit, applied } = this.#state;
    const role = this.#role;
    const { index: configIndex, configuration } = membership.effective;
    return {
      self,
      role: this.role,
      term,
      leader: role?.leader,
      firstIndex: log.base.index + 1,
      lastIndex: log.last.index,
      durableIndex,
      commitIndex: commit,
      appliedIndex: applied,
      logBytes: log.bytes,
      configIndex,
      configuration,
      leads: this.leads,
      progress: role?.progress ?? [],
    };
  }

  /** Begins a call that may change the state. */
  #enter(): void {
    if (this.#failure !== undefined) throw this.#failure;
    this.#status = undefined;
  }

  /** Stops the core permanently. */
  #fail(error: unknown): InvariantViolation {
    this.#failure =
      error instanceof InvariantViolation ? error : new InvariantViolation('a step failed', { cause: error });
    return this.#failure;
  }

  /** The first step starts the clock, and with it the first election timeout. */
  #current(): RoleState {
    if (this.#role === undefined) {
      this.#tickedAt = this.#state.now;
      this.#role = new Follower(this.#state, undefined, this.#isAlone ? this.#state.now : undefined);
    }
    return this.#role;
  }

  /** The only voter can campaign at once. */
  get #isAlone(): boolean {
    const { voters, outgoing } = this.#state.membership.configuration;
    return voters.length === 1 && outgoing.length === 0 && voters[0]?.id === this.#options.self;
  }

  #handle(input: Input, role: RoleState): Transition | undefined {
    const state = this.#state;
    switch (input.kind) {
      case 'tick':
        return this.#tick(role);
      case 'message':
        return this.#receive(input.message, role);
      case 'propose':
        return ignore(role.propose(input));
      case 'durable':
        return state.completed(input.write) ? role.durable() : undefined;
      case 'applied':
        return ignore(state.appliedTo(input.index));
      case 'read':
        return ignore(role.read(input.id, input.leadershipOnly === true));
      case 'compact':
        return ignore(state.compactTo(input.index));
      case 'snapshot-received':
        return this.#snapshotReceived(input, role);
      case 'snapshot-installed':
        return ignore(state.installedTo(input.index));
      case 'snapshot-sent':
        return ignore(role.snapshotSent(input.to, input.delivered));
      case 'unreachable':
        return ignore(role.unreachable(input.peer, input.refused));
      case 'disk-stalled':
        state.diskStalledAt = input.stalled ? (state.diskStalledAt ?? state.now) : undefined;
        return undefined;
      case 'transfer':
        return ignore(role.transfer(input.to, input.isFinal === true));
      case 'replace':
        return ignore(role.replace(input.id, input.member, input.replaces));
      case 'change-members':
        return ignore(role.changeMembers(input.id, input.change));
      case 'update-address':
        return ignore(role.updateAddress(input.id, input.member));
      case 'campaign':
        return role.role === 'follower' && state.isPromotable ? { to: 'pre-candidate', urgent: false } : undefined;
      default:
        return input satisfies never;
    }
  }

  #tick(role: RoleState): Transition | undefined {
    const { now } = this.#state;
    const wasPaused = now - this.#tickedAt > this.#options.electionTimeout / 2;
    this.#tickedAt = now;
    return role.tick(wasPaused);
  }

  /** The only place where the role changes. */
  #become(transition: Transition | undefined): void {
    for (let next = transition; next !== undefined;) {
      this.#current().leave();
      this.#role = this.#begin(next);
      next = this.#role.start();
    }
  }

  #begin(transition: Transition): RoleState {
    const state = this.#state;
    switch (transition.to) {
      case 'follower':
        return new Follower(state, transition.leader, transition.deadline);
      case 'pre-candidate':
        return new Candidate(state, { ...transition, stage: 'pre-candidate', transfer: false });
      case 'candidate':
        state.enterTerm(state.term + 1, state.self);
        return new Candidate(state, { stage: 'candidate', urgent: transition.urgent, transfer: transition.transfer });
      case 'leader':
        return new Leader(state, transition.granted);
      default:
        return transition satisfies never;
    }
  }

  #receive(message: Message, role: RoleState): Transition | undefined {
    const state = this.#state;
    if (message.to !== state.self) violation(`a message for ${message.to} came to ${state.self}`);
    if (message.from === state.self) return undefined;
    if (message.kind === 'pre-vote') return ignore(this.#preVote(message, role));
    if (message.kind === 'vote') return this.#vote(message, role);
    const leads = message.kind === 'append' || message.kind === 'heartbeat';
    // A leader may be missing here because this configuration is old, or because it transfers leadership while it leaves the
    // cluster. Any other unknown sender has been removed.
    const mayBeUnknown = leads || message.kind === 'timeout-now';
    if (!mayBeUnknown && !state.membership.knows(message.from)) return undefined;
    // The target of a transfer has acknowledged the leader's whole log, so it already has the leader's term.
    if (message.kind === 'timeout-now' && message.term !== state.term) return undefined;
    const isAnswerAhead = message.kind === 'pre-vote-reply' && message.granted;
    if (message.term < state.term) return ignore(this.#answerStale(message));
    if (message.term > state.term && !isAnswerAhead) this.#rise(message.term, leads ? message.from : undefined);
    else if (leads && role instanceof Candidate) {
      this.#become({ to: 'follower', leader: message.from, deadline: undefined });
    }
    return this.#current().receive(message);
  }

  #rise(term: Term, leader: MemberId | undefined): void {
    this.#state.enterTerm(term);
    this.#become({ to: 'follower', leader, deadline: undefined });
  }

  #preVote(request: PreVote, role: RoleState): void {
    const state = this.#state;
    const granted = decidePreVote(state, role, request);
    if (!granted && role instanceof Follower && state.membership.knows(request.from)) role.shortenTimeout();
    const term = granted ? request.term : state.term;
    state.post({ kind: 'pre-vote-reply', from: state.self, to: request.from, term, granted });
  }

  #vote(request: Vote, role: RoleState): Transition | undefined {
    const state = this.#state;
    const isRival = role instanceof Candidate && role.role === 'candidate' && request.term === state.term;
    const { raises, granted } = decideVote(state, role, request);
    if (raises) {
      state.enterTerm(request.term);
      // A refused candidate must not delay this member's own election, so the current election timeout continues.
      this.#become({ to: 'follower', leader: undefined, deadline: role.deadline });
    }
    if (granted) {
      if (state.votedFor === undefined) state.voteFor(request.from);
      this.#become({ to: 'follower', leader: undefined, deadline: undefined });
    }
    state.post({ kind: 'vote-reply', from: state.self, to: request.from, term: state.term, granted });
    return isRival ? role.meetRival(request.from) : undefined;
  }

  /**
   * Tells a sender with an older term about the current one. Only requests get a reply. The sender may lead the current term
   * when that arrives, and would take the old number of a round or an append for a new one. So the reply names neither.
   */
  #answerStale(message: Exclude<Message, PreVote | Vote>): void {
    const state = this.#state;
    const envelope = { from: state.self, to: message.from, term: state.term };
    switch (message.kind) {
      case 'append':
        this.#refuseStaleEntries(message.from);
        return;
      case 'heartbeat':
        state.post({ kind: 'heartbeat-reply', ...envelope, round: 0 });
        return;
      case 'read-request':
        state.post({ kind: 'read-reply', ...envelope, read: message.read, index: undefined });
        return;
      case 'pre-vote-reply':
      case 'vote-reply':
      case 'append-reply':
      case 'heartbeat-reply':
      case 'timeout-now':
      case 'read-reply':
        return;
      default:
        message satisfies never;
    }
  }

  /** Answers an append or a snapshot of an earlier term. A leader ignores a refusal whose `request` is 0. */
  #refuseStaleEntries(to: MemberId): void {
    const { self: from, term, log } = this.#state;
    const { index: lastIndex, term: hintTerm } = log.last;
    const hints = { prevIndex: 0, hintIndex: lastIndex, hintTerm, lastIndex };
    this.#state.post({ kind: 'append-reply', from, to, term, accepted: false, request: 0, ...hints });
  }

  #snapshotReceived({ from, term, head }: Received, role: RoleState): undefined {
    const state = this.#state;
    const { index } = head.position;
    if (term > state.term) this.#rise(term, from);
    else if (term === state.term && role.role !== 'follower') {
      invariant(role.role !== 'leader', `${state.self} and ${from} lead term ${term}`);
      this.#become({ to: 'follower', leader: from, deadline: undefined });
    }
    if (index <= state.commit) this.#compare(head);
    if (term < state.term) return ignore(this.#refuseStaleEntries(from));
    if (this.#role instanceof Follower) this.#role.follow(from);
    if (index <= state.commit) return ignore(this.#acknowledge(from, state.commit, false));
    state.install(head);
    this.#acknowledge(from, index, true);
  }

  /**
   * A snapshot must agree with the committed entry at its index. Otherwise one of the two logs is not of this cluster.
   */
  #compare({ position }: SnapshotHead): void {
    const held = this.#state.log.positionAt(position.index);
    if (held === undefined || (held.term === position.term && held.chain === position.chain)) return;
    violation(
      `a snapshot holds another entry ${position.index} than the one of term ${held.term} that is committed here`,
    );
  }

  /** Acknowledges a snapshot. Its `request` is 0, because it does not reply to an append. */
  #acknowledge(to: MemberId, match: number, afterWrite: boolean): void {
    const state = this.#state;
    const { self: from, term } = state;
    const reply: Message = { kind: 'append-reply', from, to, term, accepted: true, request: 0, match };
    if (afterWrite) state.postAfterWrite(reply);
    else state.post(reply, match);
  }

  #gather(applyMax: number): Effects | undefined {
    const state = this.#state;
    const taken = state.takeWrite();
    const apply = state.takeCommitted(applyMax);
    if (taken === undefined && apply.length === 0 && state.outbox.isEmpty) return undefined;
    const { send, thenSend, proposals, reads, snapshots } = state.outbox.take();
    invariant(taken !== undefined || thenSend.length === 0, 'a message waits for a write, but there is no write');
    const persist = taken && { id: taken.id, write: taken.write, thenSend };
    return { send, persist, apply, proposals, reads, snapshots };
  }
}

/** For inputs that never change the role. */
const ignore = (_nothing: unknown): undefined => undefined;
