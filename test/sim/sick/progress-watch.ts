import type { VirtualTime } from '../../../src/testing/index.ts';
import type { Journal } from '../world/journal.ts';
import type { Customer } from './service-oracle.ts';

/** Each is counted at most once in a run. */
export const lateGrants = 'runs with a late grant beside sick disks';
export const surplusEntries = 'runs with surplus entries beside sick disks';

/**
 * While the disks of a majority are slow or paused, it notes grants that take longer than G11 and G23 say, and a log that grows
 * without a reason. A random run only counts them. The scripted runs of `sick.long.test.ts` must have none.
 */
export class ProgressWatch {
  readonly #time: VirtualTime;
  readonly #journal: Journal;
  #grant: { readonly since: number; readonly withinMs: number; readonly repeats: boolean } | undefined;
  #eachGrant: { readonly since: number; readonly withinMs: number } | undefined;
  readonly #acquires = new Set<{ readonly customer: Customer; readonly beganAt: number }>();
  #log: { readonly indexMax: number; readonly text: string } | undefined;

  constructor(time: VirtualTime, journal: Journal) {
    this.#time = time;
    this.#journal = journal;
  }

  /** Some process must get a lock within this time from now. If it `repeats`, that also applies after each grant. */
  expectGrant(withinMs: number, { repeats = false } = {}): void {
    this.#grant = { since: this.#time.now, withinMs, repeats };
  }

  /** Each acquire of a healthy process must end within this time from now, or from its start if that is later. */
  expectEachGrant(withinMs: number): void {
    this.#eachGrant = { since: this.#time.now, withinMs };
  }

  /** Returns a function to call when the acquire has ended. */
  beganAcquire(customer: Customer): () => void {
    const acquire = { customer, beganAt: this.#time.now };
    this.#acquires.add(acquire);
    return () => {
      this.#checkAcquires();
      this.#acquires.delete(acquire);
    };
  }

  granted(): void {
    if (this.#grant === undefined) return;
    this.#checkGrant();
    this.#journal.count('grants that were timed');
    this.#grant = this.#grant.repeats ? { ...this.#grant, since: this.#time.now } : undefined;
  }

  /** Until `liftLogLimit`, no log may get more than `entries` beyond `lastIndex`. */
  limitLog(lastIndex: number, entries: number): void {
    const text = `it had ${lastIndex} at ${this.#time.now.toFixed(0)}, and could get ${entries} more`;
    this.#log = { indexMax: lastIndex + entries, text };
  }

  liftLogLimit(): void {
    this.#log = undefined;
  }

  /** Call it often, with the end of the longest log. */
  check(lastIndex: number): void {
    this.#checkGrant();
    this.#checkAcquires();
    if (this.#log !== undefined && lastIndex > this.#log.indexMax)
      this.#note(surplusEntries, `the log has ${lastIndex} entries: ${this.#log.text}`);
  }

  #note(event: string, text: string): void {
    if (this.#journal.countOf(event) === 0) this.#journal.count(event, text);
  }

  #checkAcquires(): void {
    if (this.#eachGrant === undefined) return;
    const { since, withinMs } = this.#eachGrant;
    for (const { customer, beganAt } of this.#acquires) {
      if (!customer.isHealthy || this.#time.now <= Math.max(beganAt, since) + withinMs) continue;
      const text = `${customer.name} waits for a free lock since ${beganAt.toFixed(0)}, and may take ${withinMs.toFixed(0)} ms`;
      this.#note(lateGrants, text);
    }
  }

  #checkGrant(): void {
    if (this.#grant === undefined) return;
    const { since, withinMs } = this.#grant;
    if (this.#time.now > since + withinMs)
      this.#note(lateGrants, `no lock is granted within ${withinMs.toFixed(0)} ms from ${since.toFixed(0)}`);
  }
}
