import { CommitWatch } from './commit-watch.ts';
import { type Configuration, isJoint, type Member } from './config.ts';
import { encodeConfiguration } from './config-codec.ts';
import type { Refusal } from './effects.ts';
import type { Proposal } from './input.ts';
import { violation } from './invariant.ts';
import {
  afterJoint,
  jointOfReplacement,
  type MemberChange,
  refusalOfAddress,
  refusalOfChange,
  replacementError,
  withAddress,
  withChange,
  withLearner,
} from './membership-change.ts';
import { type Message, roundsBefore } from './message.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import { ReadIndexRounds, type ReadRequester } from './read-index.ts';
import { Replication } from './replication.ts';
import { leaderless, type RoleState, refuseProposal, refuseRead, type Transition } from './role.ts';
import { StallWatch } from './stall-watch.ts';
import type { PeerProgress } from './status.ts';
import type { LogIndex, MemberId } from './types.ts';
import { UncommittedQuota } from './uncommitted-quota.ts';

/** A transfer of leadership to another voter that is in progress. */
interface Transfer {
  readonly target: MemberId;
  /** When the transfer is given up. It is postponed once, when the target is told to campaign. */
  until: number;
  readonly isFinal: boolean;
  /** The target is told to campaign only when this index is committed. */
  readonly awaited: LogIndex;
  /** Whether the target was told to campaign. That happens at most once, when it has acknowledged the whole log. */
  isTimeoutNowSent: boolean;
}

/** An empty entry that was added for a transfer, and the time by which it must be committed. */
type DiskTest = Readonly<Pick<Transfer, 'awaited' | 'until'>>;

/** Heartbeats in an election timeout while all members have everything. Options allow no fewer at any time. */
const idleBeats = 5;

/** The longest pause between heartbeats while entries flow, in election timeouts. The node times its links by them. */
const busyPauseTimeouts = 0.4;

/** How many election timeouts later than the others a leader campaigns that has stepped down because of a fault. */
const headStartTimeouts = 2;

/** A peer that has answered within this many election timeouts is probably alive, even if bad links hide it now. */
const aliveTimeouts = 5;

/** Leads one term (paper, 5.3 and 5.4). */
export class Leader implements RoleState {
  readonly role = 'leader';
  readonly deadline: undefined;
  readonly awaitsWinner = false;
  readonly #state: RaftState;
  readonly #replication: Replication;
  readonly #reads: ReadIndexRounds = new ReadIndexRounds();
  readonly #commits: CommitWatch = new CommitWatch();
  readonly #stalls: StallWatch;
  /**
   * The first entry of this leader's term. Until it is committed, the leader can neither commit older entries nor
   * answer reads.
   */
  readonly opened: LogIndex;
  readonly #quota: UncommittedQuota;
  /** The outgoing voters that stay as learners, by the last change that this leader has accepted. */
  #demoted: readonly MemberId[] = [];
  /**
   * The newest heartbeat round that was sent; 0 before the first. It rises by one within the range of this term, and a
   * reply that names another round confirms nothing.
   */
  #round = 0;
  /** When a tick last asked for a heartbeat, or this leader began. Rounds that only serve reads do not move it. */
  #beatAt: number;
  /** A tick has asked for a heartbeat, and `flush` has not sent it yet. */
  #beatIsDue = false;
  /**
   * Before this time, the silence of peers does not make this leader step down. A pause of this process postpones it.
   */
  #graceUntil: number;
  /**
   * The transfer of leadership that is in progress. While it is set, proposals and changes of members are refused. It
   * ends at the first tick from its `until` on, unless another transfer replaces it.
   */
  #transfer: Transfer | undefined;
  /** The last one that was begun. */
  #diskTest: DiskTest | undefined;

  constructor(state: RaftState, granted: ReadonlySet<MemberId>) {
    this.#state = state;
    this.opened = state.log.last.index + 1;
    this.#replication = new Replication(state, granted);
    this.#stalls = new StallWatch(state, this.#replication.peers);
    this.#beatAt = state.now;
    this.#graceUntil = state.now;
    this.#quota = new UncommittedQuota(state);
  }

  get leader(): MemberId {
    return this.#state.self;
  }

  get due(): number {
    const { heartbeatInterval, electionTimeout } = this.#state.options;
    const idleInterval = Math.max(heartbeatInterval, electionTimeout / idleBeats);
    const usual = this.#beatAt + (this.#replication.isIdle(this.#round) ? idleInterval : heartbeatInterval);
    // Acknowledged entries do the work of a heartbeat, which would delay the next commit.
    const afterEntries = this.#replication.allAdvancedAt(this.#round) + heartbeatInterval;
    return Math.max(usual, Math.min(afterEntries, this.#beatAt + busyPauseTimeouts * electionTimeout));
  }

  get progress(): readonly PeerProgress[] {
    return this.#replication.peers.status((id) => this.#mayVote(id));
  }

  get isSticky(): boolean {
    return this.#silence() < this.#state.options.electionTimeout;
  }

  start(): undefined {
    this.#state.addEmpty();
  }

  receive(message: Message): Transition | undefined {
    const progress = this.#replication.peers.get(message.from);
    switch (message.kind) {
      case 'append-reply':
        if (progress === undefined || !this.#replication.replied(progress, message)) return undefined;
        this.#advance();
        this.#checkStall();
        return undefined;
      case 'heartbeat-reply':
        if (progress === undefined || message.round > this.#round) return undefined;
        progress.answered(message.round > roundsBefore(message.term) ? message.round : 0, this.#state.now);
        this.#confirm();
        return undefined;
      case 'read-request':
        if (progress !== undefined) this.#ask({ kind: 'peer', from: message.from, read: message.read });
        return undefined;
      case 'append':
      case 'heartbeat':
        return violation(`${this.#state.self} and ${message.from} lead term ${message.term}`);
      case 'pre-vote':
      case 'vote':
      case 'pre-vote-reply':
      case 'vote-reply':
      case 'timeout-now':
      case 'read-reply':
        return undefined;
      default:
        return message satisfies never;
    }
  }

  tick(wasPaused: boolean): Transition | undefined {
    const { now, options } = this.#state;
    const { electionTimeout } = options;
    if (wasPaused) this.#graceUntil = now + electionTimeout / 2;
    this.#checkStall();
    if (this.#stalls.mustStepDown) {
      // This leader has asked the peers nothing for an election timeout.
      this.#nominateSuccessor(now - 2 * electionTimeout);
      return this.#stepDown();
    }
    if (now >= this.#graceUntil && this.#silence() >= electionTimeout) return this.#stepDown();
    if (this.#commits.mustStepDown(this.#state, this.#replication.peers, this.opened)) return leaderless;
    if (this.#transfer?.isFinal === true && now >= this.#transfer.until) return this.#campaignLast();
    if (this.#transfer !== undefined && now >= this.#transfer.until) this.#transfer = undefined;
    if (now < this.due || this.#stalls.makesWay) return undefined;
    this.#beatAt = now;
    this.#beatIsDue = true;
    this.#replication.retry();
    return undefined;
  }

  durable(): undefined {
    this.#advance();
  }

  propose({ id, payload, awaitedBy = [], leaderCommitsFirst }: Proposal): void {
    this.#stalls.recordProposal();
    const reason = this.#refusal() ?? this.#quota.refusal(payload.length);
    if (reason !== undefined) {
      refuseProposal(this.#state, id, { reason, leader: this.#state.self });
      return;
    }
    const { index, term } = this.#state.add('commands', payload);
    this.#quota.added(payload.length);
    if (leaderCommitsFirst === true) this.#replication.withholdDurableNotices(index);
    for (const peer of awaitedBy) this.#replication.peers.get(peer)?.recordAwaited(index);
    this.#state.outbox.answerProposal({ id, kind: 'accepted', index, term });
  }

  replace(id: number, member: Member, replaces: MemberId): void {
    const { configuration } = this.#state.membership;
    const next = withLearner(configuration, member, replaces);
    this.#change(id, replacementError(configuration, member, replaces), next);
  }

  changeMembers(id: number, change: MemberChange): void {
    const { configuration } = this.#state.membership;
    const refusal = refusalOfChange(configuration, change, (learner) => this.#mayVote(learner));
    const next = refusal === undefined ? withChange(configuration, change) : configuration;
    this.#change(id, refusal ?? this.#refusalOfQuorum(next), next, change.kind === 'set-voters' ? change.demoted : []);
  }

  updateAddress(id: number, member: Member): void {
    const { configuration } = this.#state.membership;
    this.#change(id, refusalOfAddress(configuration, member), withAddress(configuration, member));
  }

  read(id: number, leadershipOnly: boolean): void {
    this.#ask({ kind: 'local', id, leadershipOnly });
  }

  transfer(to: MemberId | undefined, isFinal: boolean): void {
    const { now, options, self, membership } = this.#state;
    const { peers } = this.#replication;
    const target = to === undefined ? peers.best(now - options.electionTimeout) : peers.get(to);
    if (target === undefined || target.id === self || target.reverted) return;
    if (!membership.configuration.voters.some((voter) => voter.id === target.id)) return;
    if (this.#transfer?.isTimeoutNowSent === true && !isFinal) return;
    const former = this.#transfer?.target === target.id ? this.#transfer : undefined;
    if (former !== undefined && (former.isFinal || !isFinal)) return;
    const leavesAnyway = isFinal || this.#stalls.makesWay;
    const { awaited, until } = leavesAnyway ? { awaited: 0, until: now + options.electionTimeout } : this.#testDisks();
    if (now >= until) return;
    this.#transfer = {
      target: target.id,
      until,
      isFinal,
      awaited,
      isTimeoutNowSent: former?.isTimeoutNowSent === true,
    };
  }

  unreachable(peer: MemberId, refused: boolean): void {
    const progress = this.#replication.peers.get(peer);
    if (progress === undefined) return;
    if (refused) progress.recordRefusal(this.#state.now);
    this.#replication.broken(progress);
  }

  snapshotSent(to: MemberId, delivered: boolean): void {
    const progress = this.#replication.peers.get(to);
    const { now, options } = this.#state;
    if (delivered) progress?.snapshotDelivered(now);
    else progress?.snapshotEnded(0, now + options.heartbeatInterval);
  }

  flush(): Transition | undefined {
    if (this.#stalls.makesWay) return undefined;
    if (this.#state.diskStalledAt === undefined) this.#pursueChange();
    this.#beat();
    this.#replication.flush();
    this.#pursueTransfer();
    return this.#resignation();
  }

  leave(): void {
    for (const requester of this.#reads.drain()) this.#refuse(requester);
  }

  /** How long ago the last contact with a quorum was. */
  #silence(): number {
    const { now } = this.#state;
    return now - this.#replication.peers.contact(now);
  }

  #checkStall(): void {
    // A further entry would make the successor lose its election.
    if (this.#transfer?.isTimeoutNowSent === true) return;
    const { now, options } = this.#state;
    // After a pause of this process, the peers have had no time to answer yet.
    this.#stalls.check(now < this.#graceUntil ? Number.NEGATIVE_INFINITY : now - options.electionTimeout);
  }

  /**
   * An election needs writes at the target and at a majority, and no session is served until they are done. So a transfer first
   * tests those disks with an empty entry, which they must store within an election timeout. While such an entry is not
   * committed, no other is added.
   */
  #testDisks(): DiskTest {
    const { now, options, commit } = this.#state;
    if (this.#diskTest === undefined || this.#diskTest.awaited <= commit) {
      this.#diskTest = { awaited: this.#state.addEmpty().index, until: now + options.electionTimeout };
    }
    return this.#diskTest;
  }

  /** Whether the peers that have answered lately are a quorum. If not, an election probably needs this member. */
  #mayOthersElect(): boolean {
    const { now, options } = this.#state;
    const since = now - aliveTimeouts * options.electionTimeout;
    const isAlive = ({ heardAt, refusedAt }: Progress): boolean => heardAt > Math.max(since, refusedAt);
    return this.#replication.peers.areQuorum(isAlive);
  }

  #stepDown(): Transition {
    return this.#mayOthersElect() ? this.#campaignLast() : leaderless;
  }

  /** Steps down because of a fault. This member has the longest log, so it would often win again if it did not wait. */
  #campaignLast(): Transition {
    const headStart = headStartTimeouts * this.#state.options.electionTimeout;
    return { to: 'follower', leader: undefined, deadline: this.#state.electionDeadline() + headStart };
  }

  #isOpen(): boolean {
    return this.#state.commit >= this.opened;
  }

  #isVoter(): boolean {
    return this.#state.membership.isVoter(this.#state.self);
  }

  /** Only one configuration change may be in progress, and none may start before this term has a committed entry. */
  #maySetConfiguration(): boolean {
    return this.#isOpen() && this.#state.membership.effective.index <= this.#state.commit;
  }

  #refusal(): Refusal | undefined {
    if (this.#transfer !== undefined || !this.#isVoter()) return 'transferring';
    if (this.#state.diskStalledAt !== undefined) return 'no-quorum';
    return this.#silence() > this.#state.options.electionTimeout / 2 ? 'no-quorum' : undefined;
  }

  /**
   * Commits what is durable on a quorum, if that entry is of the current term. Copies alone never commit entries of
   * older terms: they commit together with an entry of this term (paper, 5.4.2).
   */
  #advance(): void {
    const { commit, durableIndex, log, term } = this.#state;
    const reached = this.#replication.peers.match(durableIndex);
    if (reached <= commit || !log.agreesAt(reached, term)) return;
    this.#quota.committed(reached);
    this.#state.commitTo(reached);
    this.#confirm();
  }

  /** Starts one heartbeat round. It serves the heartbeat timer and all reads of this turn. */
  #beat(): void {
    const forReads = this.#reads.hasNews && this.#isOpen();
    if (!forReads && !this.#beatIsDue) return;
    this.#beatIsDue = false;
    this.#round = Math.max(this.#round, roundsBefore(this.#state.term)) + 1;
    this.#replication.beat(this.#round);
    if (!forReads) return;
    const { peers, durableSent } = this.#replication;
    const isQuorumWith = (id: MemberId): boolean => peers.get(id)?.reverted === false && peers.isQuorumWith(id);
    this.#reads.begin(this.#round, this.#state.commit, durableSent, isQuorumWith);
    this.#confirm();
  }

  #ask(requester: ReadRequester): void {
    // Once the target of a transfer campaigns, it may already lead.
    const mayAnswer = this.#transfer?.isTimeoutNowSent !== true && !this.#stalls.makesWay;
    if (!mayAnswer || !this.#reads.ask(requester)) this.#refuse(requester);
  }

  #confirm(): void {
    if (!this.#reads.isWaiting) return;
    const { outbox, self, term, commit } = this.#state;
    for (const { index, requesters } of this.#reads.confirm(this.#replication.peers.round(this.#round), commit)) {
      for (const requester of requesters) {
        if (requester.kind === 'local') outbox.answerRead({ id: requester.id, kind: 'confirmed', index, term });
        else
          this.#state.post({ kind: 'read-reply', from: self, to: requester.from, term, read: requester.read, index });
      }
    }
  }

  #refuse(requester: ReadRequester): void {
    const { self, term } = this.#state;
    if (requester.kind === 'local') refuseRead(this.#state, requester.id, undefined);
    else
      this.#state.post({
        kind: 'read-reply',
        from: self,
        to: requester.from,
        term,
        read: requester.read,
        index: undefined,
      });
  }

  /** Appends `next` to the log, unless `refusal` or the state of this leader prevents it. Answers the input `id`. */
  #change(id: number, refusal: Refusal | undefined, next: Configuration, demoted: readonly MemberId[] = []): void {
    this.#stalls.recordProposal();
    const inProgress = this.#maySetConfiguration() ? undefined : 'change-in-progress';
    const reason = this.#refusal() ?? inProgress ?? refusal;
    if (reason !== undefined) {
      refuseProposal(this.#state, id, { reason, leader: this.#state.self });
      return;
    }
    this.#demoted = demoted;
    const index = this.#setConfiguration(next);
    this.#state.outbox.answerProposal({ id, kind: 'accepted', index, term: this.#state.term });
  }

  /** Without recent contact with a majority of the new voters, the cluster could not even undo the change. */
  #refusalOfQuorum(next: Configuration): Refusal | undefined {
    const { now, options } = this.#state;
    const contact = this.#replication.peers.contactIn(next, now);
    return now - contact < options.electionTimeout ? undefined : 'no-new-quorum';
  }

  #setConfiguration(configuration: Configuration): LogIndex {
    const { index } = this.#state.add('configuration', encodeConfiguration(configuration));
    this.#replication.followConfiguration();
    return index;
  }

  /** Takes the next step of a configuration change that is in the log, even if an earlier leader began it. */
  #pursueChange(): void {
    const { membership, options } = this.#state;
    const { configuration } = membership;
    if (configuration.outgoing.length === 0 && configuration.learners.length === 0) return;
    if (!this.#maySetConfiguration()) return;
    if (isJoint(configuration)) {
      const ids = [...this.#demoted, ...(options.demotedIn?.(configuration) ?? []).map(({ id }) => id)];
      const isDemoted = ({ id }: Member): boolean =>
        ids.includes(id) && !configuration.voters.some((voter) => voter.id === id);
      this.#setConfiguration(afterJoint(configuration, configuration.outgoing.filter(isDemoted)));
    } else if (this.#transfer === undefined) {
      const joint = jointOfReplacement(configuration, (id) => this.#mayVote(id));
      if (joint !== undefined) this.#setConfiguration(joint);
    }
  }

  /**
   * Whether the learner can vote without delaying commits: recent contact, replicating, and at most one append behind. It
   * also needs the newest configuration, because without its admission it could conclude that it is not a member.
   */
  #mayVote(id: MemberId): boolean {
    const { now, options, commit, membership } = this.#state;
    const progress = this.#replication.peers.get(id);
    if (progress === undefined || progress.mode !== 'replicate' || progress.reverted) return false;
    if (progress.match < membership.effective.index) return false;
    return (
      now - progress.contactAt < options.electionTimeout && progress.match + options.limits.appendEntriesMax >= commit
    );
  }

  /**
   * A joint configuration is completed first. This member may be about to stop, and without it the outgoing voters may have
   * no majority, for example if one of three has lost its disk and is being replaced.
   */
  #pursueTransfer(): void {
    const transfer = this.#transfer;
    if (transfer === undefined || transfer.isTimeoutNowSent || isJoint(this.#state.membership.configuration)) return;
    const target = this.#replication.peers.get(transfer.target);
    if (target === undefined || target.match < this.#state.log.last.index) return;
    if (this.#state.commit < transfer.awaited) return;
    const { now, options } = this.#state;
    // After a pause of this process, the tick that ends the transfer may still be to come.
    if (!transfer.isFinal && now >= transfer.until) return;
    // The target writes its vote with two syncs, each about as long as the test. An entry that this leader accepted meanwhile
    // would make it lose the election.
    const testMs = now - (transfer.until - options.electionTimeout);
    if (!transfer.isFinal) transfer.until = now + options.electionTimeout + 2 * testMs;
    transfer.isTimeoutNowSent = true;
    this.#timeoutNow(target.id);
  }

  /**
   * A leader that the committed configuration does not contain transfers leadership to the most advanced voter and
   * steps down.
   */
  #resignation(): Transition | undefined {
    const { now, options } = this.#state;
    if (this.#isVoter() || !this.#maySetConfiguration()) return undefined;
    this.#nominateSuccessor(now - options.electionTimeout);
    return leaderless;
  }

  /** Saves the others the rest of their election timeouts, if a voter with contact since `since` has the whole log. */
  #nominateSuccessor(since: number): void {
    const best = this.#replication.peers.best(since);
    if (best !== undefined && best.match === this.#state.log.last.index) this.#timeoutNow(best.id);
  }

  #timeoutNow(to: MemberId): void {
    const { self, term } = this.#state;
    this.#state.post({ kind: 'timeout-now', from: self, to, term });
  }
}
