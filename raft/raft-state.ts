import { DurabilityTracker } from './durability-tracker.ts';
import { EffectBuffer } from './effect-buffer.ts';
import type { Restored } from './effects.ts';
import { invariant, violation } from './invariant.ts';
import { Log } from './log.ts';
import type { SnapshotHead } from './log-write.ts';
import { Membership } from './membership.ts';
import type { HeartbeatReply, Message } from './message.ts';
import type { CoreOptions } from './options.ts';
import { Random } from './random.ts';
import type { Entry, EntryKind, LogIndex, MemberId, Term } from './types.ts';

/** Maximum number of entries that are given to the state machine and not yet reported as applied. */
const applyingMax = 4096;

const nothing = new Uint8Array(0);

/**
 * The state that a member has in every role: term, vote, log, configuration, commit index and applied index (paper,
 * figure 2).
 */
export class RaftState {
  readonly options: CoreOptions;
  readonly self: MemberId;
  readonly log: Log;
  readonly membership: Membership;
  readonly outbox: EffectBuffer = new EffectBuffer();
  /**
   * Time of the current step, in monotonic milliseconds. Only the core sets it, and it never falls from step to step.
   */
  now = 0;
  /** Since when the disk has been stalled; undefined if it is not. Repeated reports of one stall do not move it. */
  diskStalledAt: number | undefined;
  readonly #durability: DurabilityTracker;
  readonly #random: Random;
  /**
   * The latest term that this member has entered. It never falls. It may not be durable yet, so `post` holds messages
   * back until it is.
   */
  #term: Term;
  /** Who has this member's vote in `#term`. Once it is set, it changes only together with the term. */
  #votedFor: MemberId | undefined;
  /**
   * The log is known to be committed up to here, so these entries are never truncated. It is not stored: after a
   * restart it begins at the checkpoint. It can be ahead of this member's own disk.
   *
   * Always `#applied <= #handed <= #commit <= log.last.index`, and none of the first three ever falls.
   */
  #commit: LogIndex;
  /**
   * The state machine has reported that it has applied the log up to here. It is at least `log.base.index`, except
   * while a snapshot is being installed.
   */
  #applied: LogIndex;
  /**
   * The last index returned in `Effects.apply` or contained in an installed snapshot. Unless a snapshot is being
   * installed, it is at most `applyingMax` above `#applied`.
   */
  #handed: LogIndex;
  /** The number of the last read request; undefined before the first. It rises by one, across roles and terms. */
  #read: number | undefined;
  /**
   * The index of the snapshot that is being installed. While it is set, it equals `#handed`, nothing is applied, and
   * this member does not campaign.
   */
  #installing: LogIndex | undefined;

  constructor(options: CoreOptions, restored: Restored) {
    const { checkpoint, base, entries, hardState } = restored;
    const { index, term, chain } = checkpoint.position;
    this.options = options;
    this.self = options.self;
    this.log = new Log(options.chainOf, base, entries);
    const covered = this.log.positionAt(index) ?? violation(`the checkpoint at ${index} lies outside the stored log`);
    invariant(covered.term === term && covered.chain === chain, `the log at ${index} is not the checkpoint's`);
    invariant(hardState.term >= this.log.last.term, `term ${hardState.term} is below the log's ${this.log.last.term}`);
    this.membership = new Membership(checkpoint.configuration);
    for (const entry of this.log.slice(index + 1, this.log.last.index)) this.membership.appended(entry);
    this.#durability = new DurabilityTracker(this.log.last.index);
    this.#random = new Random(options.seed, options.self);
    this.#term = hardState.term;
    this.#votedFor = hardState.votedFor;
    this.#commit = index;
    this.#applied = index;
    this.#handed = index;
  }

  get term(): Term {
    return this.#term;
  }

  get votedFor(): MemberId | undefined {
    return this.#votedFor;
  }

  get commit(): LogIndex {
    return this.#commit;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  /** The log in memory is durable on this disk up to here. */
  get durableIndex(): LogIndex {
    return this.#durability.durableIndex;
  }

  get ballotIsDurable(): boolean {
    return this.#durability.hardStateIsDurable;
  }

  /**
   * Whether this member may campaign. It must be a voter, must not be installing a snapshot, and its disk must be able
   * to store its vote.
   */
  get isPromotable(): boolean {
    const isAble = this.#installing === undefined && this.diskStalledAt === undefined;
    return isAble && this.membership.mayLead(this.self, this.#commit);
  }

  /** A number in [0, 1). */
  random(): number {
    return this.#random.next();
  }

  /**
   * Returns a new number for a read request. The first number depends on time and chance, so that a late reply to an
   * earlier process of this member, in the same term, matches no request.
   */
  nextRead(): number {
    this.#read = (this.#read ?? Math.floor(this.random() * 0x10_0000) * 0x8000_0000 + Math.floor(this.now)) + 1;
    return this.#read;
  }

  /** The end of a new election timeout, which is randomly between one and two times the configured one. */
  electionDeadline(): number {
    return this.now + this.options.electionTimeout * (1 + this.random());
  }

  /**
   * The end of the election timeout of a member whose vote, cast at `votedAt`, has just become durable. The other voters
   * still have to write theirs, and may be as slow. A longer write than two election timeouts was a stall, which says
   * nothing about them.
   */
  deadlineAfterVote(votedAt: number): number {
    return this.electionDeadline() + Math.min(this.now - votedAt, 2 * this.options.electionTimeout);
  }

  /** Enters a later term, which clears the vote. Only a candidate passes `votedFor`, to vote for itself. */
  enterTerm(term: Term, votedFor?: MemberId): void {
    invariant(term > this.#term && Number.isSafeInteger(term), `term ${term} does not follow ${this.#term}`);
    this.#term = term;
    this.#votedFor = votedFor;
    this.#durability.hardStateChanged(term, votedFor);
  }

  /** A member votes at most once per term. */
  voteFor(candidate: MemberId): void {
    invariant(this.#votedFor === undefined, `the vote of term ${this.#term} was given to ${this.#votedFor}`);
    this.#votedFor = candidate;
    this.#durability.hardStateChanged(this.#term, candidate);
  }

  /** Sends `message` once the current term, the vote and the log up to `match` are durable here. */
  post(message: Message, match: LogIndex = 0): void {
    this.outbox.post(message, this.#durability.writeFor(match), this.#durability.nextId);
  }

  /** Sends a message that promises nothing about the disk, so that it need not wait for any write. */
  postAtOnce(message: HeartbeatReply): void {
    this.outbox.post(message, 0, this.#durability.nextId);
  }

  /** Like `post`, but never before the write that is being collected. */
  postAfterWrite(message: Message): void {
    this.outbox.post(message, this.#durability.nextId, this.#durability.nextId);
  }

  /** Appends an entry of the current term, as leader. */
  add(kind: EntryKind, payload: Uint8Array): Entry {
    const entry = this.log.add(this.#term, kind, payload);
    this.membership.appended(entry);
    return entry;
  }

  /** Appends an entry without content, as leader. */
  addEmpty(): Entry {
    return this.add('noop', nothing);
  }

  /** Appends an entry from the leader. */
  extend(entry: Entry): void {
    this.log.extend(entry);
    this.membership.appended(entry);
  }

  truncateFrom(index: LogIndex): void {
    if (index <= this.#commit) violation(`entry ${index} would be overwritten, ${this.#commit} is committed`);
    this.log.truncateFrom(index);
    this.membership.truncated(index);
    this.#durability.truncated(index);
  }

  /** Everything up to `index` is committed. The commit index never falls and never passes the end of the log. */
  commitTo(index: LogIndex): void {
    if (!(index >= this.#commit)) violation(`commit would fall from ${this.#commit} to ${index}`);
    if (index > this.log.last.index) violation(`commit ${index} is beyond the log's end ${this.log.last.index}`);
    this.#commit = index;
  }

  /** The state machine has applied entries up to `index`. Repeated reports are harmless. */
  appliedTo(index: LogIndex): void {
    if (!(index <= this.#handed)) violation(`applied ${index}, but only ${this.#handed} was handed out`);
    if (this.#installing === undefined) this.#applied = Math.max(this.#applied, index);
  }

  /**
   * Compacts the log up to `index`, but only as far as it is applied and durable here. An index before the base is
   * ignored.
   */
  compactTo(index: LogIndex): void {
    invariant(index <= this.#handed, `a checkpoint covers ${index}, but only ${this.#handed} was handed out`);
    const reach = Math.min(index, this.#applied, this.durableIndex);
    if (reach <= this.log.base.index) return;
    this.#durability.compacted(this.log.compactTo(reach));
    this.membership.compacted(reach);
  }

  /**
   * Replaces the log up to the snapshot's position, which must be above the commit index. Later entries stay only if
   * the log contains that position.
   */
  install(head: SnapshotHead): void {
    const { index, term, chain } = head.position;
    invariant(index > this.#commit, `a snapshot at ${index} is installed, ${this.#commit} is committed`);
    const keepsSuffix = this.log.agreesAt(index, term);
    if (keepsSuffix) {
      invariant(this.log.positionAt(index)?.chain === chain, `the snapshot's chain at ${index} is not the log's`);
      this.log.compactTo(index);
    } else {
      this.log.resetTo(head.position);
    }
    this.#durability.installed({ snapshot: head, keepsSuffix }, this.#commit);
    this.membership.installed(head.configuration, index, keepsSuffix);
    this.#commit = index;
    this.#handed = index;
    this.#installing = index;
  }

  /** The state machine has switched to the snapshot at `index`. Ignored if a newer snapshot is being installed. */
  installedTo(index: LogIndex): void {
    if (this.#installing !== index) return;
    this.#installing = undefined;
    this.#applied = index;
  }

  /** Whether there are committed entries that `takeCommitted` has not returned. */
  get hasUnhanded(): boolean {
    return this.#handed < this.#commit;
  }

  /** The next committed entries to apply, at most `max`. Each entry is returned once. */
  takeCommitted(max: number): readonly Entry[] {
    if (this.#installing !== undefined) return [];
    const from = this.#handed + 1;
    const to = Math.min(this.#commit, this.#applied + applyingMax, this.#handed + max);
    if (to < from) return [];
    this.#handed = to;
    return this.log.slice(from, to);
  }

  takeWrite(): ReturnType<DurabilityTracker['take']> {
    return this.#durability.take(this.log);
  }

  /** Returns false if the write was already known to be durable. */
  completed(write: number): boolean {
    if (!this.#durability.completed(write)) return false;
    this.outbox.release(write, this.#term);
    return true;
  }
}
