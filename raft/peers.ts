import { type Configuration, membersOf } from './config.ts';
import type { Progress } from './progress.ts';
import { reachedByQuorum } from './quorum.ts';
import type { PeerProgress } from './status.ts';
import type { LogIndex, MemberId } from './types.ts';

/** A leader's view of the other members, in the order of the configuration, and of what a quorum has reached. */
export class Peers {
  readonly #self: MemberId;
  /**
   * The configuration in force, which decides what a quorum is. `follow` replaces it together with the next two fields.
   */
  #configuration: Configuration;
  /** One record for each other member of `#configuration`, including learners and outgoing voters. */
  #all: readonly Progress[] = [];
  /** The same records as in `#all`. */
  #byId: Map<MemberId, Progress> = new Map();
  /**
   * The value of this member itself in the current calculation. Each one sets it first, and it means nothing
   * afterwards.
   */
  #own = 0;
  readonly #matchOf = (id: MemberId): number =>
    id === this.#self ? this.#own : (this.#byId.get(id)?.countedMatch ?? 0);
  readonly #roundOf = (id: MemberId): number => (id === this.#self ? this.#own : (this.#byId.get(id)?.round ?? 0));
  readonly #contactOf = (id: MemberId): number =>
    id === this.#self ? this.#own : (this.#byId.get(id)?.contactAt ?? Number.NEGATIVE_INFINITY);

  constructor(self: MemberId, configuration: Configuration) {
    this.#self = self;
    this.#configuration = configuration;
  }

  get all(): readonly Progress[] {
    return this.#all;
  }

  get(id: MemberId): Progress | undefined {
    return this.#byId.get(id);
  }

  /** Applies a new configuration. Remaining members keep their progress, and `start` creates that of new ones. */
  follow(configuration: Configuration, start: (id: MemberId) => Progress): void {
    const others = membersOf(configuration).filter((member) => member.id !== this.#self);
    this.#configuration = configuration;
    this.#all = others.map((member) => this.#byId.get(member.id) ?? start(member.id));
    this.#byId = new Map(this.#all.map((progress) => [progress.id, progress]));
  }

  /** The index that is durable on a quorum. `own` is the durable index of this member. */
  match(own: LogIndex): LogIndex {
    this.#own = own;
    return Math.max(0, reachedByQuorum(this.#configuration, this.#matchOf));
  }

  /** Whether this member and `peer` alone are a quorum. */
  isQuorumWith(peer: MemberId): boolean {
    return reachedByQuorum(this.#configuration, (id) => (id === this.#self || id === peer ? 1 : 0)) === 1;
  }

  /** Whether the peers that count are a quorum without this member. */
  areQuorum(counts: (peer: Progress) => boolean): boolean {
    const voteOf = (id: MemberId): number => {
      const peer = this.#byId.get(id);
      return peer !== undefined && counts(peer) ? 1 : 0;
    };
    return reachedByQuorum(this.#configuration, voteOf) === 1;
  }

  /** The newest heartbeat round that a quorum has answered. `own` is the newest round sent. */
  round(own: number): number {
    this.#own = own;
    return Math.max(0, reachedByQuorum(this.#configuration, this.#roundOf));
  }

  /** When a quorum last had contact with this leader. */
  contact(now: number): number {
    return this.contactIn(this.#configuration, now);
  }

  /** When a quorum of this configuration last had contact with this leader. */
  contactIn(configuration: Configuration, now: number): number {
    this.#own = now;
    return reachedByQuorum(configuration, this.#contactOf);
  }

  /** The voter best suited to lead: the one with the most entries among those with contact since `since`. */
  best(since: number): Progress | undefined {
    let best: Progress | undefined;
    for (const voter of this.#configuration.voters) {
      const progress = this.#byId.get(voter.id);
      if (progress === undefined || progress.reverted || progress.contactAt < since) continue;
      if (best === undefined || progress.match > best.match) best = progress;
    }
    return best;
  }

  status(mayVote: (id: MemberId) => boolean): readonly PeerProgress[] {
    return this.#all.map(({ id, match, mode, round, reverted, contactAt }) => {
      return { id, match, mode, round, reverted, contactAt, mayVote: mayVote(id) };
    });
  }
}
