import { type BackoffRange, BoundedMap, backoffMs, type Clock, isAddress, type Random } from '../platform/index.ts';
import type { ClusterView } from '../protocol/index.ts';

type Member = ClusterView['members'][number];

/** A client that makes so many requests within so many milliseconds gains from the leader. It stays there for `stayMs`. */
const busy = { requests: 20, withinMs: 5_000, stayMs: 60_000 };

/** How long a client stays at a node before it moves to its home, in intervals of its pings. */
const stayIntervals = 10;

/** How long an endpoint that failed is not dialled, unless the client has no node at all. */
const postponement: BackoffRange = { minMs: 2_000, maxMs: 120_000 };

/** A node whose round trip is this much longer than that of the nearest one is no home, in milliseconds. */
const distantMs = 50;

/** The most endpoints and nodes that are remembered. */
const rememberedMax = 256;

/**
 * Decides where a client should be. Each client ranks the addresses at random, once, and its home is the best member that
 * works. So clients are spread evenly without being counted, and return to a node that was restarted. A busy client goes to
 * the leader instead, which saves a hop for each request.
 */
export class Placement {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #stayMs: number;
  readonly #ranks = new BoundedMap<string, number>(rememberedMax);
  readonly #postponed = new BoundedMap<string, { readonly until: number; readonly failures: number }>(rememberedMax);
  /** By node id: the shortest round trip so far, in milliseconds. */
  readonly #roundTrips = new BoundedMap<string, number>(rememberedMax);
  #requests = 0;
  #countedSince = 0;
  #busyUntil = Number.NEGATIVE_INFINITY;
  #arrivedAt = 0;

  constructor(clock: Clock, random: Random, pingIntervalMs: number) {
    this.#clock = clock;
    this.#random = random;
    this.#stayMs = stayIntervals * pingIntervalMs;
  }

  /** The place of an endpoint in this client's order. The lowest is the best. */
  readonly rankOf = (endpoint: string): number => {
    const rank = this.#ranks.get(endpoint) ?? this.#random.u32();
    this.#ranks.set(endpoint, rank);
    return rank;
  };

  /** Counts a request. Returns true now and then while this client is busy. */
  requested(): boolean {
    this.#requests = (this.#requests % busy.requests) + 1;
    if (this.#requests === 1) this.#countedSince = this.#clock.now();
    if (this.#requests < busy.requests) return false;
    const now = this.#clock.now();
    if (now - this.#countedSince > busy.withinMs) return false;
    this.#busyUntil = now + busy.stayMs;
    return true;
  }

  /** Another node serves this client. */
  arrived(): void {
    this.#arrivedAt = this.#clock.now();
  }

  /** A node that is fit has been found there. */
  reached(endpoint: string): void {
    this.#postponed.delete(endpoint);
  }

  measured(nodeId: string, roundTripMs: number): void {
    this.#roundTrips.set(nodeId, Math.min(roundTripMs, this.#roundTrips.get(nodeId) ?? roundTripMs));
  }

  failed(endpoint: string): void {
    if (this.#isPostponed(endpoint)) return;
    const failures = this.#failuresAt(endpoint);
    this.#postponed.set(endpoint, {
      until: this.#clock.now() + backoffMs(postponement, failures),
      failures: failures + 1,
    });
  }

  /**
   * Nodes of earlier releases do not gather heartbeats, so their clients are best off at the leader. So are those of a node
   * with too little disk space, which refuses acquires, and hands leadership on.
   */
  wantsLeader(view: ClusterView): boolean {
    return view.spreadMs === undefined || view.isDiskLow || this.#clock.now() < this.#busyUntil;
  }

  /** The member to which this client should move from the node that has sent `view`; undefined if it should stay. */
  destination(view: ClusterView): Member | undefined {
    const best = this.wantsLeader(view) ? this.#usable(view).find(({ id }) => id === view.leader) : this.#home(view);
    return best?.id === view.nodeId ? undefined : best;
  }

  /**
   * Where to open a spare link: at the endpoint that has failed least often. `balancers`: endpoints that may lead to any
   * node. They are known to be within reach, so they come first.
   */
  spareEndpoint(view: ClusterView, balancers: readonly string[]): string | undefined {
    if (view.spreadMs === undefined || view.members.length < 2) return undefined;
    const others = this.#usable(view).flatMap(({ id, address }) => (id === view.nodeId ? [] : [address]));
    const endpoints = [...balancers.filter((endpoint) => !this.#isPostponed(endpoint)), ...others];
    return endpoints.sort((one, other) => this.#failuresAt(one) - this.#failuresAt(other))[0];
  }

  isDistant(nodeId: string): boolean {
    return (this.#roundTrips.get(nodeId) ?? 0) > Math.min(...this.#roundTrips.values()) + distantMs;
  }

  #home(view: ClusterView): Member | undefined {
    if (this.#clock.now() - this.#arrivedAt < this.#stayMs) return undefined;
    return this.#usable(view).find(({ id }) => !this.isDistant(id));
  }

  /** The present node, and the members that may be dialled, by rank. */
  #usable({ members, nodeId }: ClusterView): readonly Member[] {
    return members
      .filter(({ id, address }) => id === nodeId || (isAddress(address) && !this.#isPostponed(address)))
      .sort((one, other) => this.rankOf(one.address) - this.rankOf(other.address));
  }

  #failuresAt(endpoint: string): number {
    return this.#postponed.get(endpoint)?.failures ?? 0;
  }

  #isPostponed(endpoint: string): boolean {
    return this.#clock.now() < (this.#postponed.get(endpoint)?.until ?? Number.NEGATIVE_INFINITY);
  }
}
