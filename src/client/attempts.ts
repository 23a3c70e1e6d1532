import { type Clock, GrowingLimit } from '../platform/index.ts';
import type { Link, LinkOptions } from './link.ts';

/** How long each step of a connection may take at first, in milliseconds, and how far that grows after timeouts. */
const stepLimit = { firstMs: 2_000, factorMax: 8 };

/** How long an attempt is the only one at its endpoint, in milliseconds. */
const aloneMs = 1_000;

/** What an attempt is dialled with. */
export type AttemptTerms = Pick<LinkOptions, 'dialTimeoutMs' | 'attempt'>;

interface Attempt {
  readonly startedAt: number;
  readonly limitMs: number;
}

interface EndpointHistory {
  readonly limit: GrowingLimit;
  attempts: number;
}

/**
 * The links that have been dialled and do not serve yet.
 *
 * Silence has two causes that look alike. The node may be distant or overloaded, and needs more time. Or the attempt is
 * lost, because a balancer has passed it to a node that hangs, or the network was down when it began. So each endpoint
 * has up to two attempts: one with a limit that grows after each timeout, and a later one with the first limit.
 */
export class Attempts {
  readonly #clock: Clock;
  readonly #pending = new Map<Link, Attempt>();
  readonly #histories = new Map<string, EndpointHistory>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get links(): readonly Link[] {
    return [...this.#pending.keys()];
  }

  has(link: Link): boolean {
    return this.#pending.has(link);
  }

  /** Whether another attempt at this endpoint may begin now. */
  hasRoomAt(endpoint: string): boolean {
    const [first, second] = this.#pendingAt(endpoint);
    return first === undefined || (second === undefined && this.#clock.now() - first.startedAt >= aloneMs);
  }

  /** The terms for a link that waits as long as this endpoint has needed, and is not among the attempts. */
  patientTermsAt(endpoint: string): AttemptTerms {
    const { limit, attempts } = this.#historyOf(endpoint);
    return { dialTimeoutMs: limit.ms, attempt: attempts };
  }

  /** Begins an attempt with the link that `dial` returns. Each of its steps may take at least `limitMsMin`. */
  begin(endpoint: string, limitMsMin: number, dial: (terms: AttemptTerms) => Link): void {
    const history = this.#historyOf(endpoint);
    const firstMs = Math.max(limitMsMin, stepLimit.firstMs);
    const hasPatientOne = this.#pendingAt(endpoint).some(({ limitMs }) => limitMs > firstMs);
    const limitMs = hasPatientOne ? firstMs : Math.max(firstMs, history.limit.ms);
    const link = dial({ dialTimeoutMs: limitMs, attempt: history.attempts });
    history.attempts += 1;
    this.#pending.set(link, { startedAt: this.#clock.now(), limitMs });
  }

  /** The limit for each step of this attempt, in milliseconds. */
  limitOf(link: Link): number {
    return this.#pending.get(link)?.limitMs ?? stepLimit.firstMs;
  }

  /** The node of this link serves. If it has answered quickly, its endpoint gets the first limit again. */
  succeeded(link: Link): void {
    const history = this.#historyOf(link.endpoint);
    if (this.#ageOf(link) < aloneMs) history.limit.reset();
    this.delete(link);
  }

  failed(link: Link): void {
    if (link.view === undefined) this.#historyOf(link.endpoint).limit.took(this.#ageOf(link));
    this.delete(link);
  }

  delete(link: Link): void {
    this.#pending.delete(link);
  }

  /** Forgets the endpoints that are not dialled any more. */
  keepOnly(isDialled: (endpoint: string) => boolean): void {
    for (const endpoint of this.#histories.keys()) if (!isDialled(endpoint)) this.#histories.delete(endpoint);
  }

  #ageOf(link: Link): number {
    const now = this.#clock.now();
    return now - (this.#pending.get(link)?.startedAt ?? now);
  }

  #pendingAt(endpoint: string): readonly Attempt[] {
    return [...this.#pending].flatMap(([link, attempt]) => (link.endpoint === endpoint ? [attempt] : []));
  }

  #historyOf(endpoint: string): EndpointHistory {
    const history = this.#histories.get(endpoint) ?? {
      limit: new GrowingLimit(stepLimit.firstMs, stepLimit.factorMax),
      attempts: 0,
    };
    this.#histories.set(endpoint, history);
    return history;
  }
}
