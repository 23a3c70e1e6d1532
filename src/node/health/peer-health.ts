import { type Configuration, type MemberId, membersOf } from '../../../raft/index.ts';
import { Peer, type PeerSources } from './peer.ts';

/**
 * Has one record for each member, in every role. It has no timer and takes no action: policies read the records, compare them
 * with `thresholds.ts`, and act.
 */
export class PeerHealth {
  readonly #sources: PeerSources;
  readonly #peers = new Map<MemberId, Peer>();
  /** A configuration that is known to have all of `#peers`. */
  #prunedFor: Configuration | undefined;
  #caughtUpAt: number | undefined;
  #sweptAt = 0;
  #missesMajority = false;

  constructor(sources: Omit<PeerSources, 'hasStalled'>) {
    this.#sources = { ...sources, hasStalled: (now) => now - this.#sweptAt > sources.thresholds.ownStallMs };
  }

  /** Also for this node itself. */
  of(member: MemberId): Peer {
    const known = this.#peers.get(member);
    if (known !== undefined) return known;
    const peer = new Peer(member, this.#sources);
    this.#peers.set(member, peer);
    this.#prunedFor = undefined;
    return peer;
  }

  get all(): Iterable<Peer> {
    return this.#peers.values();
  }

  /** Whether no majority had answered this leader lately at its last sweep. It can be read after stepping down. */
  get missesMajority(): boolean {
    return this.#missesMajority;
  }

  /** Undefined until this leader has applied an entry of its own term. */
  get caughtUpAt(): number | undefined {
    return this.#caughtUpAt;
  }

  /** Whether `isSilent` can be trusted. A new leader must first hear of all members, or wait for an election timeout. */
  knowsWhoIsSilent(now: number): boolean {
    const caughtUpAt = this.#caughtUpAt;
    if (caughtUpAt === undefined) return false;
    const { status, thresholds } = this.#sources;
    return (
      now - caughtUpAt >= thresholds.silentMs || status().progress.every(({ contactAt }) => contactAt >= caughtUpAt)
    );
  }

  /** Silence in earlier terms does not count. Until this node steps down, it calls `caughtUp` and `sweep` as for a `Duty`. */
  elected(): void {
    this.#caughtUpAt = undefined;
    this.#sweptAt = 0;
    this.#missesMajority = false;
    for (const peer of this.all) peer.watchedSince = undefined;
  }

  caughtUp(now: number): void {
    this.#caughtUpAt = now;
  }

  sweep(now: number): void {
    const { status, thresholds } = this.#sources;
    const { progress, configuration } = status();
    const hasStalled = this.#sources.hasStalled(now);
    this.#sweptAt = now;
    for (const { id } of progress) {
      const peer = this.of(id);
      peer.watchedSince = hasStalled ? now : (peer.watchedSince ?? now);
    }
    const heard = configuration.voters.filter(({ id }) => this.of(id).silentMs(now) < thresholds.majoritySilentMs);
    this.#missesMajority = heard.length <= configuration.voters.length / 2;
  }

  /** Call it once per heartbeat interval, in every role. */
  forgetFormerMembers(): void {
    const { configuration } = this.#sources.status();
    if (configuration === this.#prunedFor) return;
    this.#prunedFor = configuration;
    const members = membersOf(configuration);
    for (const { id } of this.all) if (!members.some((member) => member.id === id)) this.#peers.delete(id);
  }
}
