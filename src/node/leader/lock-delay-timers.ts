import type { LockDelayExpired, TableEvent } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import { Countdowns, type ProposeEnd } from './countdowns.ts';

/**
 * The leader's deadlines for lock delays. It counts from when it executed the end of the hold, and a new leader starts
 * again. So a delay lasts at least as long as requested. If this process is paused, the delay ends later, never
 * earlier.
 */
export class LockDelayTimers {
  readonly #table: () => Table;
  readonly #propose: ProposeEnd<LockDelayExpired>;
  /** By name of the lock. */
  readonly #counts = new Countdowns<string, LockDelayExpired>();
  #leads = false;

  constructor(table: () => Table, propose: ProposeEnd<LockDelayExpired>) {
    this.#table = table;
    this.#propose = propose;
  }

  /** Starts or stops counting. `leads`: whether this node leads and has applied an entry of its own term. */
  lead(leads: boolean, now: number): void {
    if (leads === this.#leads) return;
    this.#leads = leads;
    this.#counts.clear();
    if (!leads) return;
    for (const { name, token, delayMs } of this.#table().views.delays()) this.#count(name, token, now + delayMs);
  }

  /** A new delay of the same lock replaces the former one, as in the table. */
  onEvent(event: TableEvent, now: number): void {
    if (event.kind !== 'delayed' || !this.#leads) return;
    this.#count(event.name, event.token, now + event.delayMs);
  }

  /** Ends the delays that are over. Call it once per heartbeat interval. */
  sweep(now: number): void {
    // An administrator may have ended a delay already.
    this.#counts.sweep(now, this.#propose, ({ name, token }) => this.#table().views.delayAt(name) !== token);
  }

  #count(name: string, token: number, deadline: number): void {
    this.#counts.start(name, { kind: 'delay-over', name, token }, deadline);
  }
}
