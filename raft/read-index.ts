import type { LogIndex, MemberId } from './types.ts';

/** The origin of a read: this node or a follower. */
export type ReadRequester =
  | { readonly kind: 'local'; readonly id: number; readonly leadershipOnly: boolean }
  | { readonly kind: 'peer'; readonly from: MemberId; readonly read: number };

/** Reads that share one read index. */
export interface ReadBatch {
  readonly index: LogIndex;
  readonly requesters: readonly ReadRequester[];
}

interface WaitingBatch extends ReadBatch {
  /** 0 if it needs none. */
  readonly round: number;
}

/** Maximum number of reads that wait at one member. Further reads are refused. */
export const readsMax = 65_536;

/**
 * The reads of a leader (dissertation, 6.4). The leader numbers its heartbeat rounds itself. So neither a repeated
 * request nor a late reply can confirm a read that was asked after the round was sent.
 */
export class ReadIndexRounds {
  /** Reads that have no round yet. Only a round that is sent after they were asked may confirm them. */
  #asked: ReadRequester[] = [];
  /**
   * Reads that wait until a quorum has answered their round and their index is committed, oldest first. No batch
   * is empty.
   */
  #rounds: WaitingBatch[] = [];
  /** The number of reads in `#asked` and `#rounds`. It is at most `readsMax`. */
  #waiting = 0;

  /** Whether reads were added since the last round began. */
  get hasNews(): boolean {
    return this.#asked.length > 0;
  }

  /** Returns false if too many reads are waiting. */
  ask(requester: ReadRequester): boolean {
    if (this.#waiting >= readsMax) return false;
    this.#waiting += 1;
    this.#asked.push(requester);
    return true;
  }

  /** Whether reads wait for a round or a commit. */
  get isWaiting(): boolean {
    return this.#rounds.length > 0;
  }

  /**
   * All new reads wait for `round`, which is about to be sent. `commit` is the leader's commit index. A follower may have
   * committed, and answered its clients, up to `durableSent`. So reads must see these entries, too.
   *
   * A follower's request shows that it was still in this term after its reads were asked, just as its reply to the round
   * would. If it is a quorum with the leader, its reads therefore wait for no round.
   */
  begin(round: number, commit: LogIndex, durableSent: LogIndex, isQuorumWith: (peer: MemberId) => boolean): void {
    const index = Math.max(commit, durableSent);
    const hasQuorum = (requester: ReadRequester): boolean => requester.kind === 'peer' && isQuorumWith(requester.from);
    const confirmed = this.#asked.filter(hasQuorum);
    const early = this.#asked.filter(isLeadershipOnly);
    const others = this.#asked.filter((requester) => !isLeadershipOnly(requester) && !hasQuorum(requester));
    if (confirmed.length > 0) this.#rounds.push({ round: 0, index, requesters: confirmed });
    if (early.length > 0) this.#rounds.push({ round, index: commit, requesters: early });
    if (others.length > 0) this.#rounds.push({ round, index, requesters: others });
    this.#asked = [];
  }

  /**
   * A quorum has answered `round`, which also confirms all earlier rounds. A read index above `commit` is not returned yet:
   * if this leader fails, the log may never reach it.
   */
  confirm(round: number, commit: LogIndex): readonly ReadBatch[] {
    const isReady = (batch: WaitingBatch): boolean => batch.round <= round && batch.index <= commit;
    const batches = this.#rounds.filter(isReady);
    if (batches.length > 0) this.#rounds = this.#rounds.filter((batch) => !isReady(batch));
    for (const batch of batches) this.#waiting -= batch.requesters.length;
    return batches;
  }

  /** Removes and returns all waiting reads, when leadership ends. */
  drain(): readonly ReadRequester[] {
    const requesters = [...this.#rounds.flatMap((batch) => batch.requesters), ...this.#asked];
    this.#rounds = [];
    this.#asked = [];
    this.#waiting = 0;
    return requesters;
  }
}

const isLeadershipOnly = (requester: ReadRequester): boolean => requester.kind === 'local' && requester.leadershipOnly;

/** The reads of a follower, which it sends to the leader of its term. */
export class ReadRequests {
  /** The ids of the reads that were not sent yet. They never join a request that was sent before they were asked. */
  #asked: number[] = [];
  /**
   * The requests that the leader has not answered, oldest first: the number of each, when it was sent, and its reads.
   */
  #sent: { readonly read: number; readonly at: number; readonly ids: readonly number[] }[] = [];
  /** The number of reads in `#asked` and `#sent`. It is at most `readsMax`. */
  #waiting = 0;

  /** Returns false if too many reads are waiting. */
  ask(id: number): boolean {
    if (this.#waiting >= readsMax) return false;
    this.#waiting += 1;
    this.#asked.push(id);
    return true;
  }

  /** Whether reads were added since the last request was sent. */
  get hasNews(): boolean {
    return this.#asked.length > 0;
  }

  /** Assigns all new reads to the request with number `read`. */
  send(read: number, now: number): void {
    this.#sent.push({ read, at: now, ids: this.#asked });
    this.#asked = [];
  }

  /** The reads that the reply to request `read` answers. Empty if the reply is a duplicate or too late. */
  answered(read: number): readonly number[] {
    const at = this.#sent.findIndex((request) => request.read === read);
    return at < 0 ? [] : this.#remove(at, 1);
  }

  /** Removes and returns the reads whose request was sent at or before `time`. */
  expired(time: number): readonly number[] {
    let old = 0;
    while ((this.#sent[old]?.at ?? Number.POSITIVE_INFINITY) <= time) old += 1;
    return this.#remove(0, old);
  }

  drain(): readonly number[] {
    const ids = [...this.#remove(0, this.#sent.length), ...this.#asked];
    this.#asked = [];
    this.#waiting = 0;
    return ids;
  }

  #remove(at: number, count: number): readonly number[] {
    if (count === 0) return [];
    const ids = this.#sent.splice(at, count).flatMap((request) => request.ids);
    this.#waiting -= ids.length;
    return ids;
  }
}
