import type { VirtualTime } from '../../../src/testing/index.ts';
import type { Journal } from '../world/journal.ts';
import { settleMs } from './sick-conditions.ts';

export type ServiceRule = 'H1' | 'H2' | 'H3';

const pairMsMax = 1_000;

/** The first pair of a client also opens its session, so it waits for three answers instead of two. */
const firstPairMsMax = 1.5 * pairMsMax;

/** A new client may try the sick node first, and wait there for a leader. */
const connectMsMax = 5_000;

/** The time in which a client that leaves its node gets the answer from the next one. */
const moveMsMax = 100;

/** A transfer that fails takes one election timeout, and the election after it up to two. */
const replacementMsMax = 3_000;

/** A process whose service is judged while it runs on a healthy machine. */
export interface Customer {
  readonly name: string;
  readonly isHealthy: boolean;
  /** How long an answer may take before it leaves its node, if that is crowded and throttled. */
  readonly toleratedMs?: number | undefined;
}

export interface ServiceOracleDeps {
  readonly time: VirtualTime;
  readonly journal: Journal;
  readonly rules: readonly ServiceRule[];
  readonly ttlMs: number;
  readonly count: (event: string) => void;
}

/**
 * G19: a healthy process that reaches a healthy majority loses no lock (H1), gets no refusal (H2), and once the cluster has
 * had time to settle, acquires and releases a free lock within a second, or one and a half if it opens its session for that (H3).
 */
export class ServiceOracle {
  readonly #deps: ServiceOracleDeps;
  /** The pair that each process still waits for. */
  readonly #pairs = new Map<Customer, { readonly beganAt: number; readonly limitMs: number }>();
  #settledAt = Number.POSITIVE_INFINITY;
  #excusedUntil = 0;

  constructor(deps: ServiceOracleDeps) {
    this.#deps = deps;
  }

  /** The sickness begins, or something else happens to the cluster. */
  disturbed(): void {
    this.#settledAt = this.#deps.time.now + settleMs;
  }

  /** A leader begins to hand on, which may do so late because it loses only few packets. Calls wait until it is replaced. */
  mayHandOnLate(): void {
    this.#settledAt = Math.max(this.#settledAt, this.#deps.time.now + replacementMsMax);
  }

  /** There is no healthy majority at this moment. That can cost locks until one TTL later. */
  lacksMajority(): void {
    this.disturbed();
    this.#excusedUntil = this.#deps.time.now + this.#deps.ttlMs;
  }

  lost(customer: Customer, text: string): void {
    if (!customer.isHealthy || this.#deps.time.now < this.#excusedUntil) return;
    this.#deps.count('locks that healthy processes lost');
    this.#violate('H1', `${customer.name} loses ${text}`);
  }

  refused(customer: Customer, text: string): void {
    if (!customer.isHealthy || this.#deps.time.now < this.#excusedUntil) return;
    this.#violate('H2', `${customer.name} is refused: ${text}`);
  }

  /** Call it often while a new client has not been served by any node. */
  stillConnects(name: string, beganAt: number): void {
    const waitedMs = this.#deps.time.now - Math.max(beganAt, this.#settledAt);
    if (waitedMs > connectMsMax) this.#violate('H3', `${name} finds no node since ${beganAt.toFixed(0)}`);
  }

  beganPair(customer: Customer, opensSession = false): void {
    const usualMs = opensSession ? firstPairMsMax : pairMsMax;
    const limitMs = Math.max(usualMs, 2 * (customer.toleratedMs ?? 0) + moveMsMax);
    this.#pairs.set(customer, { beganAt: this.#deps.time.now, limitMs });
  }

  endedPair(customer: Customer): void {
    const { time, rules, count } = this.#deps;
    this.checkPairs();
    this.#pairs.delete(customer);
    if (customer.isHealthy && time.now > this.#settledAt && rules.includes('H3')) count('pairs that were timed');
  }

  /** Call it often, because a pair may never end. */
  checkPairs(): void {
    const { now } = this.#deps.time;
    for (const [customer, { beganAt, limitMs }] of this.#pairs) {
      if (now <= Math.max(beganAt + limitMs, this.#settledAt + pairMsMax)) continue;
      this.#pairs.delete(customer);
      if (customer.isHealthy) this.#violate('H3', `${customer.name} waits for a pair since ${beganAt.toFixed(0)}`);
    }
  }

  #violate(rule: ServiceRule, text: string): void {
    if (this.#deps.rules.includes(rule)) this.#deps.journal.violate(rule, text);
  }
}
