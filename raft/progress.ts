import { violation } from './invariant.ts';
import type { Log } from './log.ts';
import type { AppendAccepted, AppendRejected } from './message.ts';
import type { CoreLimits } from './options.ts';
import { PeerContact } from './peer-contact.ts';
import type { PeerProgress } from './status.ts';
import type { Entry, LogIndex, MemberId } from './types.ts';

/** An append that was sent and not yet acknowledged. */
interface InflightAppend {
  readonly last: LogIndex;
  readonly bytes: number;
}

/**
 * A leader's record of one peer. In `probe` mode, one append at a time looks for the position where the logs agree. In
 * `replicate` mode, appends are pipelined within a window. In `snapshot` mode, nothing is appended until the peer has
 * received a snapshot.
 */
export class Progress {
  readonly id: MemberId;
  /**
   * Requests up to this number were abandoned, so their refusals do not change `#next`. It never falls, and is at least
   * `#first`.
   */
  #since: number;
  /**
   * Begins as `probe`. It becomes `replicate` when the peer acknowledges everything before `#next`, and `snapshot` when
   * the entry at `#next` was compacted. A refusal or a broken connection leads from `replicate` back to `probe`. So
   * does a snapshot that fails or is not acknowledged.
   */
  #mode: PeerProgress['mode'] = 'probe';
  /**
   * The peer has acknowledged that its log is durable and equal to the leader's up to here.
   *
   * It never falls, even if the peer loses entries: see `#reverted`. It never passes the end of the leader's log.
   */
  #match: LogIndex = 0;
  /** When `#match` last rose; minus infinity while that is 0. */
  #matchRoseAt = Number.NEGATIVE_INFINITY;
  /** Requests up to this number precede this record: all their replies are ignored. */
  readonly #first: number;
  /**
   * The last request that had been sent when `#match` last rose. Any later one left after that acknowledgement had
   * arrived, so only the refusal of a later one can prove that the peer has lost entries.
   */
  #matchAsOf: number;
  /**
   * The next entry to send. In `replicate` mode, all entries between `#match` and it have been sent. In `probe` mode it
   * is a guess, which sending does not advance. In `snapshot` mode it is at least the index at which the leader's log
   * began when the snapshot was requested.
   *
   * Always `#match < #next <= log.last.index + 1`. It can fall, and can name an entry that was compacted.
   */
  #next: LogIndex;
  /**
   * The unacknowledged appends with entries, oldest first. Each ends above `#match` and below `#next`. There are at
   * most `inflightMessagesMax`, and none outside `replicate` mode.
   */
  #inflight: InflightAppend[] = [];
  /** The sum of the bytes in `#inflight`. The newest append can take it beyond `inflightBytesMax`. */
  #inflightBytes = 0;
  /**
   * Since when a reply is due; undefined if none is. It begins anew when an empty append asks again, and in `replicate`
   * mode when `#match` rises. While it is set, `probe` mode sends no entries. In `snapshot` mode, it is set only after
   * the snapshot was delivered.
   */
  #waitsSince: number | undefined;
  /** No snapshot is requested before this time. It is set when one has failed or was not acknowledged. */
  #snapshotFrom = Number.NEGATIVE_INFINITY;
  readonly #contact: PeerContact;
  /** When the peer's host last refused a connection. It is never cleared: a later answer of the peer outweighs it. */
  #refusedAt = Number.NEGATIVE_INFINITY;
  /** The newest heartbeat round that the peer has answered. It never falls, and never passes the leader's round. */
  #round = 0;
  /**
   * The commit index that the peer is expected to learn: from a message that was sent, or by committing entries itself
   * after a `durableNotice`. It only saves messages, and proves nothing about the peer. It never falls.
   */
  #commitSent: LogIndex = 0;
  /** The last entry that clients of the peer wait for; 0 if there was none yet. It never falls. */
  #awaited: LogIndex = 0;
  /** The largest index in a `durableNotice` to the peer. It returns to 0 when the peer may have ignored the notices. */
  #durableSent: LogIndex = 0;
  /**
   * The peer has lost entries that it had acknowledged. From then on it gets no appends or snapshots, and does not
   * count towards a commit, a read or contact with a quorum. It stays true for as long as this record exists.
   */
  #reverted = false;

  constructor(id: MemberId, start: { readonly next: LogIndex; readonly since: number; readonly contactAt: number }) {
    this.id = id;
    this.#next = start.next;
    this.#since = start.since;
    this.#first = start.since;
    this.#matchAsOf = start.since;
    this.#contact = new PeerContact(start.contactAt);
  }

  get match(): LogIndex {
    return this.#match;
  }

  /** When the peer last acknowledged new entries. */
  get matchRoseAt(): number {
    return this.#matchRoseAt;
  }

  get next(): LogIndex {
    return this.#next;
  }

  get mode(): PeerProgress['mode'] {
    return this.#mode;
  }

  get reverted(): boolean {
    return this.#reverted;
  }

  /** The match that counts towards a commit: 0 if the peer lost entries. */
  get countedMatch(): LogIndex {
    return this.#reverted ? 0 : this.#match;
  }

  /** Time of the last contact. A peer that lost its log counts as silent. */
  get contactAt(): number {
    return this.#reverted ? Number.NEGATIVE_INFINITY : this.#contact.at;
  }

  /** Time of the last answer, also if only heartbeats reach the peer. */
  get heardAt(): number {
    return this.#contact.heardAt;
  }

  /** When the peer's host last refused a connection, because the peer's process had ended. */
  get refusedAt(): number {
    return this.#refusedAt;
  }

  /** The newest heartbeat round that the peer answered. */
  get round(): number {
    return this.#reverted ? 0 : this.#round;
  }

  /** The largest commit index that was sent to the peer and that it could apply. */
  get commitSent(): LogIndex {
    return this.#commitSent;
  }

  /** The last entry that clients of the peer wait for. */
  get awaited(): LogIndex {
    return this.#awaited;
  }

  /** The peer answered an append or voted for this leader. */
  recordContact(now: number): void {
    this.#contact.recordContact(now);
  }

  /** The peer answered the heartbeat of this round. */
  answered(round: number, now: number): void {
    this.#contact.recordHeartbeat(now);
    this.#round = Math.max(this.#round, round);
  }

  recordRefusal(now: number): void {
    this.#refusedAt = now;
  }

  recordCommitSent(commit: LogIndex): void {
    this.#commitSent = Math.max(this.#commitSent, commit);
  }

  recordAwaited(index: LogIndex): void {
    this.#awaited = index;
  }

  /** Whether a `durableNotice` for `index` lets the peer commit entries that it waits for. */
  wantsDurableNotice(index: LogIndex, commit: LogIndex): boolean {
    const known = Math.max(commit, this.#durableSent);
    if (this.#awaited <= known || index <= known) return false;
    return this.#mode === 'replicate' && !this.#reverted;
  }

  recordDurableSent(index: LogIndex): void {
    this.#durableSent = index;
  }

  /** Whether the peer was sent all entries and this commit index, and its clients wait for nothing beyond that. */
  lacksNothing(last: LogIndex, commit: LogIndex): boolean {
    return this.#mode === 'replicate' && this.#next > last && this.#commitSent >= commit && this.#awaited <= commit;
  }

  /** Whether entries may be sent now. */
  isOpen(limits: CoreLimits): boolean {
    if (this.#reverted || this.#mode === 'snapshot') return false;
    if (this.#mode === 'probe') return this.#waitsSince === undefined;
    return this.#inflight.length < limits.inflightMessagesMax && this.#inflightBytes < limits.inflightBytesMax;
  }

  /** Whether a reply has been due for `timeoutMs`, which means that a message was probably lost. */
  isOverdue(now: number, timeoutMs: number): boolean {
    return !this.#reverted && this.#waitsSince !== undefined && now - this.#waitsSince >= timeoutMs;
  }

  /** An append with `entries` was sent from `next`. */
  sent(entries: readonly Entry[], now: number): void {
    this.#waitsSince ??= now;
    if (this.#mode !== 'replicate' || entries.length === 0) return;
    const bytes = entries.reduce((sum, entry) => sum + entry.payload.length, 0);
    this.#next += entries.length;
    this.#inflight.push({ last: this.#next - 1, bytes });
    this.#inflightBytes += bytes;
  }

  /** An empty append was sent from `next`, to learn whether earlier appends arrived. */
  asked(now: number): void {
    this.#waitsSince = now;
  }

  /** Returns true if `match` rose. `asOf` is the number of the last request sent. */
  accepted(reply: AppendAccepted, asOf: number, now: number): boolean {
    // Request 0 means that the reply acknowledges a snapshot.
    if (this.#reverted || (reply.request !== 0 && reply.request <= this.#first)) return false;
    const rose = reply.match > this.#match;
    if (rose) {
      this.#match = reply.match;
      this.#matchAsOf = asOf;
      this.#matchRoseAt = now;
    }
    this.#land(reply.match);
    // The peer commits these entries itself, so it needs no commit notice for them.
    this.recordCommitSent(Math.min(this.#match, this.#durableSent));
    // In `probe` and `snapshot` mode, only a reply that reaches `next` starts replication. A late reply just raises
    // `match`.
    if (this.#mode !== 'replicate' && this.#match >= this.#next - 1) {
      this.#mode = 'replicate';
      this.#waitsSince = undefined;
    }
    this.#next = Math.max(this.#next, this.#match + 1);
    if (rose && this.#mode === 'replicate') this.#waitsSince = this.#inflight.length > 0 ? now : undefined;
    else if (this.#mode === 'replicate' && this.#inflight.length === 0) this.#waitsSince = undefined;
    return rose;
  }

  /** The peer's log differs at `reply.prevIndex`, or is too short. `asOf` is the number of the last request sent. */
  rejected(reply: AppendRejected, log: Log, asOf: number): void {
    if (this.#reverted || reply.request <= this.#first) return;
    // Only a request that was sent after the acknowledgement proves a loss, because replies may arrive out of order.
    if (reply.lastIndex < this.#match && reply.request > this.#matchAsOf) {
      this.#reverted = true;
      this.#clear();
      return;
    }
    if (this.#mode === 'snapshot' || reply.request <= this.#since || reply.prevIndex <= this.#match) return;
    const agreed = log.lastAtMost(Math.min(reply.hintIndex, reply.prevIndex - 1), reply.hintTerm);
    this.#probe(Math.max(this.#match, agreed) + 1, asOf);
  }

  /** A connection to the peer broke. `timeoutMs`: see `PeerContact`. */
  disconnected(now: number, timeoutMs: number): void {
    this.#contact.broke(now, timeoutMs);
  }

  /** Unacknowledged appends are probably lost. */
  broken(asOf: number): void {
    if (this.#mode !== 'snapshot') this.#probe(this.#match + 1, asOf);
  }

  /** Whether a snapshot may be requested: none is in progress, and the delay after a failed one has passed. */
  wantsSnapshot(now: number): boolean {
    return !this.#reverted && this.#mode !== 'snapshot' && now >= this.#snapshotFrom;
  }

  /**
   * The peer needs a snapshot. Nothing is appended until it acknowledges `base`, where the leader's log begins, or
   * more.
   */
  snapshotAsked(base: LogIndex): void {
    this.#clear();
    this.#mode = 'snapshot';
    this.#next = base + 1;
  }

  /** The peer has the whole snapshot. Its acknowledgement is due and may get lost. */
  snapshotDelivered(now: number): void {
    this.#contact.recordContact(now);
    if (this.#mode === 'snapshot') this.#waitsSince = now;
  }

  /** The snapshot failed or was not acknowledged: continues with a probe from `next`. */
  snapshotEnded(next: LogIndex, notBefore: number): void {
    if (this.#mode !== 'snapshot') return;
    this.#snapshotFrom = notBefore;
    this.#probe(Math.max(this.#match + 1, next), this.#since);
  }

  #probe(next: LogIndex, asOf: number): void {
    this.#clear();
    this.#since = asOf;
    this.#mode = 'probe';
    this.#next = next;
  }

  #clear(): void {
    this.#inflight = [];
    this.#inflightBytes = 0;
    this.#waitsSince = undefined;
    // If appends were lost, the peer has ignored the notices that followed them.
    this.#durableSent = 0;
  }

  #land(index: LogIndex): void {
    let landed = 0;
    for (const flight of this.#inflight) {
      if (flight.last > index) break;
      this.#inflightBytes -= flight.bytes;
      landed += 1;
    }
    if (landed > 0) this.#inflight.splice(0, landed);
    const isSound = this.#inflight.length > 0 || this.#inflightBytes === 0;
    if (!isSound) violation(`${this.#inflightBytes} bytes are counted as in flight, but no append is`);
  }
}
