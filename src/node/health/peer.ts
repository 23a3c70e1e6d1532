import type { CoreStatus, LogIndex, MemberId } from '../../../raft/index.ts';
import type { Hello } from '../../transport/index.ts';
import type { DelayHistory } from './delay-history.ts';
import type { Thresholds } from './thresholds.ts';

export interface PeerSources {
  readonly thresholds: Thresholds;
  readonly status: () => CoreStatus;
  readonly introductionOf: (member: MemberId) => Hello | undefined;
  /** Whether this leader has not run for a while since its last sweep. */
  readonly hasStalled: (now: number) => boolean;
}

/** The round trips to one member. */
export interface RoundTripRecord {
  readonly history: DelayHistory;
  /** The process of the peer that the history is about. */
  boot: string | undefined;
  /** The first message since the last answer. `round` is 0 for a probe. */
  awaited: { readonly sentAt: number; readonly round: number } | undefined;
  /** The longest round trip that has ended in this period. */
  longestMs: number | undefined;
  isProbeUnderWay: boolean;
}

/**
 * What this node knows of the health of one member. What Raft or the handshake knows is read there, so it is never outdated.
 *
 * Silence has two measures. `sinceContactMs` decides whether the leader can count on a member now, so one that it has not heard
 * yet is silent. `silentMs` decides whether a member is dead, so only the time counts in which the leader could have heard it.
 */
export class Peer {
  readonly id: MemberId;
  /** Since when it has been a member while this node has led and run without a break. `PeerHealth` writes it. */
  watchedSince: number | undefined;
  /** Undefined while it is not measured. `RoundTrips` writes it. */
  link: RoundTripRecord | undefined;
  readonly #sources: PeerSources;

  constructor(id: MemberId, sources: PeerSources) {
    this.id = id;
    this.#sources = sources;
  }

  /** Undefined unless this node has a connection to it. It has none to itself. */
  get hello(): Hello | undefined {
    return this.#sources.introductionOf(this.id);
  }

  get isConnected(): boolean {
    return this.hello !== undefined;
  }

  /** Whether it is connected, or this node itself. */
  get isReachable(): boolean {
    return this.isConnected || this.#isSelf;
  }

  /** Undefined unless this node leads it. */
  get progress(): CoreStatus['progress'][number] | undefined {
    return this.#sources.status().progress.find(({ id }) => id === this.id);
  }

  /** The last entry on its disk. A node that does not lead knows that only of itself. */
  get storedIndex(): LogIndex | undefined {
    return this.#isSelf ? this.#sources.status().durableIndex : this.progress?.match;
  }

  /** The time since its last answer. Infinite if there was none in this term, and 0 for this node itself. */
  sinceContactMs(now: number): number {
    return this.#isSelf ? 0 : now - (this.progress?.contactAt ?? Number.NEGATIVE_INFINITY);
  }

  isSilent(now: number): boolean {
    return this.sinceContactMs(now) >= this.#sources.thresholds.silentMs;
  }

  /** For how long it has been silent while this leader was listening. 0 for this node itself. */
  silentMs(now: number): number {
    const { progress } = this;
    // After a stall, a request can arrive before the next sweep.
    if (progress === undefined || this.#sources.hasStalled(now)) return 0;
    return now - Math.max(progress.contactAt, this.watchedSince ?? now);
  }

  get #isSelf(): boolean {
    return this.id === this.#sources.status().self;
  }
}
