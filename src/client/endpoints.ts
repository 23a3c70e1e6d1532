import { type BackoffRange, backoffMs, type Clock, isAddress, jittered, type Random } from '../platform/index.ts';
import type { ClusterView } from '../protocol/index.ts';
import { limitedBySession } from './attempts.ts';
import { dialling } from './choice/thresholds.ts';
import type { LinkFailure } from './link.ts';

/** Whom a client dials. */
export interface Targets {
  readonly endpoints: readonly string[];
  /**
   * Whether only these endpoints are used. Otherwise the client also dials the members that nodes report, and chooses among
   * them. Default false.
   */
  readonly isFixed?: boolean | undefined;
  /** The cluster of these nodes. If it is not the present one, all sessions end there. Default: the present one. */
  readonly clusterId?: string | undefined;
}

/** The pause between two rounds over all endpoints. It doubles with each round. */
const roundPause = { minMs: 100, maxMs: 2_000 };

/** The same for a fixed list. Its owner gives a new one when the nodes are elsewhere. */
const fixedPause = { minMs: 50, maxMs: 500 };

/** How long an endpoint that failed is tried after all others, in milliseconds. */
const avoidMs = 10_000;

/**
 * The most addresses that are remembered besides the given ones: those of the largest cluster, and as many former ones.
 */
const learnedMax = 18;

/** How many reported addresses a client behind a balancer tries before it returns to the given ones. */
const reportedInARowMax = 3;

/** How often in a row a balancer is dialled again at once, because it has chosen a node that is stopping. */
const stoppingRetriesMax = 3;

/** A refusal comes from one node, and an endpoint can lead to several. So only this many in a row are final. */
export const refusalsForVerdict = 5;

/**
 * The addresses that a client dials: those that were given, and those that nodes have reported. A cluster can move node
 * by node, so former addresses are kept, and tried after the current ones.
 *
 * A given endpoint may be a balancer, a tunnel or a published port. Each connection to it can then lead to another node,
 * and the reported addresses may be out of reach.
 */
export class Endpoints {
  readonly #given: readonly string[];
  readonly #isFixed: boolean;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #failures = new Map<string, LinkFailure>();
  readonly #avoidUntil = new Map<string, number>();
  /** Reported addresses, those of the latest report first. */
  #learned: readonly string[] = [];
  /** How many of `#learned` are from the latest report. */
  #currentCount = 0;
  #members: ClusterView['members'] = [];
  #round: string[] = [];
  #rounds = 0;
  #isFirstRound = true;
  /** Whether the latest report came through an endpoint that no member advertises. */
  #isIndirect = false;
  /** How often the given endpoints have refused the certificate or token since they did anything else. */
  #denials = 0;

  /** The first round has the order of `endpoints`. */
  constructor({ endpoints, isFixed = false }: Targets, clock: Clock, random: Random) {
    this.#given = endpoints;
    this.#isFixed = isFixed;
    this.#clock = clock;
    this.#random = random;
  }

  /** Takes over which addresses belong to members, without adding them to those that are dialled. */
  withMembersOf(former: Endpoints): this {
    this.#members = former.#members;
    return this;
  }

  /** Whether there is no endpoint to dial. */
  get isEmpty(): boolean {
    return this.#given.length === 0 && this.#learned.length === 0;
  }

  /** Whether this client may use the node at `endpoint`. */
  includes(endpoint: string): boolean {
    return this.#given.includes(endpoint) || this.#learned.includes(endpoint);
  }

  /** Whether `isWanted` holds for any endpoint. */
  some(isWanted: (endpoint: string) => boolean): boolean {
    return this.#given.some(isWanted) || this.#learned.some(isWanted);
  }

  /** Whether `endpoint` is known to lead to one node only. */
  isDirect(endpoint: string): boolean {
    return this.#isFixed || this.#members.some(({ address }) => address === endpoint);
  }

  /** Whether another connection to `endpoint` would lead to the node that has sent `view` through it. */
  leadsOnlyTo(endpoint: string, view: ClusterView | undefined): boolean {
    return (
      this.#isFixed || view?.members.some(({ id, address }) => id === view.nodeId && address === endpoint) === true
    );
  }

  /**
   * The endpoint to try next, and how long to wait before. Each later round has a random order, which distributes
   * clients over the nodes. `timeLeftMs`: until the deadline of a session.
   */
  next(
    isSick: (nodeId: string) => boolean = () => false,
    timeLeftMs: number = Number.POSITIVE_INFINITY,
  ): { readonly endpoint: string; readonly pauseMs: number } {
    const first = this.#round.shift();
    if (first !== undefined) return { endpoint: first, pauseMs: 0 };
    this.#round = this.#ordered(isSick);
    this.#isFirstRound = false;
    const pauseMs = this.#rounds === 0 ? 0 : this.#pauseMs(this.#isFixed ? fixedPause : roundPause, timeLeftMs);
    this.#rounds += 1;
    return { endpoint: this.#round.shift() ?? this.#given[0] ?? '', pauseMs };
  }

  /** A node serves this client. The next search starts without a pause. */
  succeeded(endpoint: string): void {
    this.#rounds = 0;
    this.#round = [];
    this.#denials = 0;
    // The reasons of this outage would mislead in the next one.
    this.#failures.clear();
    this.#avoidUntil.delete(endpoint);
  }

  /** Unlike `failed`, it does not change the order of the dials. */
  recordReason(endpoint: string, failure: LinkFailure): void {
    this.#failures.set(endpoint, failure);
  }

  failed(endpoint: string, failure: LinkFailure): void {
    this.#failures.set(endpoint, failure);
    this.#avoidUntil.set(endpoint, this.#clock.now() + avoidMs);
    if (this.#given.includes(endpoint)) this.#denials = failure.code === 'UNAUTHENTICATED' ? this.#denials + 1 : 0;
    // The balancer works and may choose another node next, while the reported addresses may be out of reach.
    const hasChosenBadly = failure.code === 'SHUTTING_DOWN' && this.balancers.includes(endpoint);
    if (hasChosenBadly && this.#rounds <= stoppingRetriesMax) {
      this.#round = this.#round.filter((each) => this.#given.includes(each));
    }
  }

  /** A node has reported the members, on a connection to `through`. */
  learn(view: ClusterView, through: string): void {
    if (this.#isFixed) return;
    // A reported address may be invalid, and dialling an invalid address throws.
    const current = new Set(view.members.map((member) => member.address).filter(isAddress));
    if (current.size === 0) return;
    this.#members = view.members;
    this.#isIndirect = this.#given.includes(through) && !current.has(through);
    this.#learned = [...current, ...this.#learned.filter((address) => !current.has(address))].slice(0, learnedMax);
    this.#currentCount = Math.min(current.size, learnedMax);
    for (const endpoint of [...this.#failures.keys()]) {
      if (!this.#given.includes(endpoint) && !this.#learned.includes(endpoint)) {
        this.#failures.delete(endpoint);
        this.#avoidUntil.delete(endpoint);
      }
    }
  }

  /** Whether the client stays with the first node that serves it. */
  get isFixed(): boolean {
    return this.#isFixed;
  }

  /** The given endpoints, if the latest report came through one that no member advertises. */
  get balancers(): readonly string[] {
    return this.#isIndirect ? this.#given : [];
  }

  /** The addresses of the members, by the latest report. */
  get current(): readonly string[] {
    return this.#learned.slice(0, this.#currentCount);
  }

  /** The last failure of each endpoint, for error messages. */
  get failures(): ReadonlyMap<string, LinkFailure> {
    return this.#failures;
  }

  /** Whether all given endpoints refuse the certificate or token of this client, whichever node answers there. */
  get areAllDenying(): boolean {
    const isDenying = (endpoint: string): boolean => this.#failures.get(endpoint)?.code === 'UNAUTHENTICATED';
    return this.#denials >= refusalsForVerdict && this.#given.every(isDenying);
  }

  /** Current members first, then all others, then sick members, and at the end those that failed recently. */
  #ordered(isSick: (nodeId: string) => boolean): string[] {
    const { current } = this;
    const others = [...this.#given, ...this.#learned.slice(this.#currentCount)];
    const all = [...new Set([...this.#shuffled(current), ...(this.#isFirstRound ? others : this.#shuffled(others))])];
    const sick = this.#members.filter(({ id }) => isSick(id)).map(({ address }) => address);
    all.sort((one, other) => Number(sick.includes(one)) - Number(sick.includes(other)));
    const ordered = [...all.filter((one) => !this.#isAvoided(one)), ...all.filter((one) => this.#isAvoided(one))];
    return this.#isIndirect ? this.#givenFirst(ordered) : ordered;
  }

  /** Each address that is out of reach costs time, so the given endpoints come first, and again after every few others. */
  #givenFirst(ordered: readonly string[]): string[] {
    const given = ordered.filter((one) => this.#given.includes(one));
    const reported = ordered.filter((one) => !this.#given.includes(one));
    const isTurnOfGiven = (at: number): boolean => at > 0 && at % reportedInARowMax === 0;
    return [...given, ...reported.flatMap((one, at) => (isTurnOfGiven(at) ? [...given, one] : [one]))];
  }

  #isAvoided(endpoint: string): boolean {
    return (this.#avoidUntil.get(endpoint) ?? 0) > this.#clock.now();
  }

  /** A random time from half of the pause to all of it. */
  #pauseMs(range: BackoffRange, timeLeftMs: number): number {
    // Somebody with a wrong token should not wait long for the verdict.
    const isVerdictDue = this.#denials > 0 && this.#denials < refusalsForVerdict;
    const usualMs = backoffMs(range, isVerdictDue ? 0 : this.#rounds - 1);
    const limitMs = limitedBySession(dialling.shareOfTimeLeft * timeLeftMs, timeLeftMs);
    return jittered(this.#random, Math.max(range.minMs, Math.min(usualMs, limitMs)));
  }

  #shuffled(endpoints: readonly string[]): string[] {
    const keyed = endpoints.map((endpoint) => ({ endpoint, key: this.#random.u32() }));
    return keyed.sort((a, b) => a.key - b.key).map(({ endpoint }) => endpoint);
  }
}
