import { violation } from './invariant.ts';
import { type AppendReply, commitNotice, durableNotice } from './message.ts';
import { Peers } from './peers.ts';
import { Progress } from './progress.ts';
import type { RaftState } from './raft-state.ts';
import type { Entry, LogIndex, MemberId } from './types.ts';

/** The round of a heartbeat that needs no reply. */
const noRound = 0;

/** Sends appends, heartbeats and snapshot requests for all peers of a leader. */
export class Replication {
  readonly peers: Peers;
  readonly #state: RaftState;
  /**
   * The number of the last append in this term, to any peer. It rises by one, and notices do not count. 0 is reserved
   * for acknowledgements of snapshots.
   */
  #request = 0;
  /**
   * The largest index in a `durableNotice` to any peer. It is at most this leader's durable index, and can be above its
   * commit index. Unlike the field of a `Progress` it never falls, because reads must see all that a follower may have
   * committed.
   */
  #durableSent: LogIndex = 0;
  /** No `durableNotice` is sent while the commit index is below this one. It never falls. */
  #withheldUntil: LogIndex = 0;

  /** The members in `granted` have just voted for this leader, which counts as contact. */
  constructor(state: RaftState, granted: ReadonlySet<MemberId>) {
    this.#state = state;
    this.peers = new Peers(state.self, state.membership.configuration);
    this.followConfiguration();
    for (const progress of this.peers.all) if (granted.has(progress.id)) progress.recordContact(state.now);
  }

  /** The largest index in a `durableNotice`. A follower may have committed up to here, even if this leader has not. */
  get durableSent(): LogIndex {
    return this.#durableSent;
  }

  /** Sends no `durableNotice` until this leader has committed the entry at `index`. */
  withholdDurableNotices(index: LogIndex): void {
    this.#withheldUntil = index;
  }

  /** Applies the configuration that is in force. */
  followConfiguration(): void {
    const next = this.#state.log.last.index + 1;
    const start = { next, since: this.#request, contactAt: Number.NEGATIVE_INFINITY };
    this.peers.follow(this.#state.membership.configuration, (id) => new Progress(id, start));
  }

  /** Returns true if the peer's `match` rose. */
  replied(progress: Progress, reply: AppendReply): boolean {
    const { log, now } = this.#state;
    if (reply.request === durableNotice || reply.request === commitNotice) return false;
    // An empty append passes where larger ones do not.
    const isNews = !reply.accepted || reply.match > progress.match || reply.match >= log.last.index;
    if (isNews) progress.recordContact(now);
    else progress.answered(0, now);
    if (reply.request > this.#request) return false;
    if (!reply.accepted) {
      progress.rejected(reply, log, this.#request);
      return false;
    }
    if (reply.match > log.last.index) {
      violation(`${reply.from} claims entry ${reply.match} in our term, our log ends at ${log.last.index}`);
    }
    return progress.accepted(reply, this.#request, now);
  }

  /** A connection to the peer broke, so unacknowledged appends are probably lost. */
  broken(progress: Progress): void {
    const { now, options } = this.#state;
    progress.disconnected(now, options.electionTimeout);
    progress.broken(this.#request);
  }

  /** Sends every peer the entries that it needs, within the limits of its window. Peers whose clients wait come first. */
  flush(): void {
    const { log, commit } = this.#state;
    const last = log.last.index;
    const peers = this.peers.all.filter((progress) => !progress.lacksNothing(last, commit));
    for (const progress of peers) if (progress.awaited >= progress.next) this.#stream(progress);
    for (const progress of peers) {
      this.#stream(progress);
      this.#announceDurable(progress);
      this.#announceCommit(progress);
    }
  }

  /** Whether all peers have the whole log, know that it is committed and have answered this round: nothing is under way. */
  isIdle(newest: number): boolean {
    const { log, commit } = this.#state;
    const end = log.last.index;
    if (commit < end) return false;
    return this.peers.all.every(
      ({ match, commitSent, round }) => match === end && commitSent === end && round === newest,
    );
  }

  /** Every peer has acknowledged new entries at this time or later. It is minus infinity until all have answered this round. */
  allAdvancedAt(lastRound: number): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (const { round, matchRoseAt } of this.peers.all) {
      earliest = Math.min(earliest, round === lastRound ? matchRoseAt : Number.NEGATIVE_INFINITY);
    }
    return earliest;
  }

  /** Sends a heartbeat to every peer, with the commit index and the read round. */
  beat(round: number): void {
    for (const progress of this.peers.all) this.#heartbeat(progress, round);
  }

  /** Sends a probe to each peer whose reply is overdue. Called whenever a heartbeat is due. */
  retry(): void {
    const { log, now, options } = this.#state;
    for (const progress of this.peers.all) {
      if (progress.mode === 'snapshot') {
        // Either the acknowledgement was lost or the peer is slow. A probe at the start of the log shows which.
        if (progress.isOverdue(now, options.electionTimeout)) {
          progress.snapshotEnded(log.base.index + 1, now + options.electionTimeout);
        }
      } else if (progress.isOverdue(now, options.heartbeatInterval)) {
        // The log was compacted past the pending request, so the peer needs a snapshot.
        if (progress.next <= log.base.index) progress.broken(this.#request);
        else this.#ask(progress);
      }
    }
  }

  #stream(progress: Progress): void {
    const { log, options, now } = this.#state;
    const { limits } = options;
    const batchLimits = { entriesMax: limits.appendEntriesMax, bytesMax: limits.appendBytesMax };
    while (progress.isOpen(limits)) {
      const { next } = progress;
      if (next <= log.base.index) {
        this.#offerSnapshot(progress);
        return;
      }
      if (progress.mode === 'replicate' && next > log.last.index) return;
      const entries = log.batch(next, batchLimits);
      this.#append(progress, entries);
      progress.sent(entries, now);
    }
  }

  /**
   * Sends an empty append. If entries were lost, the refusal names the position; if they are only delayed, nothing is
   * sent twice.
   */
  #ask(progress: Progress): void {
    this.#append(progress, []);
    progress.asked(this.#state.now);
  }

  #offerSnapshot(progress: Progress): void {
    const { log, now, options, outbox } = this.#state;
    // A snapshot for an unreachable peer would only occupy its single transfer.
    if (!progress.wantsSnapshot(now) || now - progress.heardAt >= options.electionTimeout) return;
    progress.snapshotAsked(log.base.index);
    outbox.wantSnapshot(progress.id);
  }

  #append(progress: Progress, entries: readonly Entry[]): void {
    this.#request += 1;
    this.#post(progress, entries, this.#request);
  }

  #post(progress: Progress, entries: readonly Entry[], request: number, prevIndex = progress.next - 1): void {
    const { log, self, term, commit } = this.#state;
    const prevTerm =
      log.termAt(prevIndex) ?? violation(`an append after ${prevIndex}, the log begins at ${log.base.index}`);
    this.#state.post({
      kind: 'append',
      from: self,
      to: progress.id,
      term,
      request,
      prevIndex,
      prevTerm,
      entries,
      commit,
    });
    // Only in `replicate` mode is the peer expected to accept the whole append, and so to learn this commit index.
    if (progress.mode === 'replicate') progress.recordCommitSent(Math.min(commit, prevIndex + entries.length));
  }

  /**
   * Lets a peer whose clients wait commit without a further round trip. Not during a configuration change, because the
   * quorum is not settled then.
   */
  #announceDurable(progress: Progress): void {
    const { commit, durableIndex, membership } = this.#state;
    const index = Math.min(durableIndex, progress.next - 1);
    if (!progress.wantsDurableNotice(index, commit) || this.#withheldUntil > commit) return;
    if (membership.effective.index > commit || !this.peers.isQuorumWith(progress.id)) return;
    this.#post(progress, [], durableNotice, index);
    progress.recordDurableSent(index);
    this.#durableSent = Math.max(this.#durableSent, index);
  }

  /**
   * Announces a new commit index at once, because clients of other nodes wait for their locks. A heartbeat can name only
   * entries that the peer has acknowledged. An empty append follows the entries on their connection and lets the peer
   * compare the logs, so it does not have to wait for that.
   */
  #announceCommit(progress: Progress): void {
    const { log, commit } = this.#state;
    if (progress.reverted) return;
    if (progress.mode === 'replicate' && progress.next > log.base.index) {
      if (Math.min(progress.next - 1, commit) > progress.commitSent) this.#post(progress, [], commitNotice);
    } else if (Math.min(progress.match, commit) > progress.commitSent) {
      this.#heartbeat(progress, noRound);
    }
  }

  #heartbeat(progress: Progress, round: number): void {
    const { self, term } = this.#state;
    const commit = Math.min(progress.countedMatch, this.#state.commit);
    this.#state.post({ kind: 'heartbeat', from: self, to: progress.id, term, commit, round });
    progress.recordCommitSent(commit);
  }
}
