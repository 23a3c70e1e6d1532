import type { HoldStarted, MaxHoldExpired, TableEvent } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import { Countdowns, type ProposeEnd } from './countdowns.ts';

/**
 * The leader's deadlines for holds with `maxHold`. It counts from when it executed the holder's report that the hold
 * has begun. The holder has started to count before that, and a new leader starts again. So the holder always gives up
 * before the lock is granted to another session. If this process is paused, the hold ends later, never earlier.
 */
export class MaxHoldTimers {
  readonly #table: () => Table;
  readonly #propose: ProposeEnd<MaxHoldExpired>;
  /** By token. */
  readonly #bounds = new Countdowns<number, MaxHoldExpired>();
  #leads = false;

  constructor(table: () => Table, propose: ProposeEnd<MaxHoldExpired>) {
    this.#table = table;
    this.#propose = propose;
  }

  /** Starts or stops counting. `leads`: whether this node leads and has applied an entry of its own term. */
  lead(leads: boolean, now: number): void {
    if (leads === this.#leads) return;
    this.#leads = leads;
    this.#bounds.clear();
    if (!leads) return;
    for (const { name, token, holdMsMax } of this.#table().views.bounds()) this.#count(token, name, now + holdMsMax);
  }

  /** A holder reported that its hold has begun. Repeated reports have no effect. */
  begun({ name, token }: HoldStarted, now: number): void {
    if (!this.#leads || this.#bounds.get(token) !== undefined) return;
    const holdMsMax = this.#table().views.boundOf(name, token);
    if (holdMsMax !== undefined) this.#count(token, name, now + holdMsMax);
  }

  /** A restore has brought back holds that had begun. */
  restored(now: number): void {
    if (!this.#leads) return;
    this.lead(false, now);
    this.lead(true, now);
  }

  onEvent(event: TableEvent): void {
    if (this.#bounds.isEmpty) return;
    if (event.kind === 'released' || event.kind === 'lost') this.#bounds.stop(event.token);
    else if (event.kind === 'converted' && event.had !== event.token) this.#renamed(event.had, event.token);
  }

  /** Ends the holds whose time has passed. Call it once per heartbeat interval. */
  sweep(now: number): void {
    this.#bounds.sweep(now, this.#propose);
  }

  /**
   * An upgrade changes the token but keeps the deadline. A command that was proposed with the former token has no
   * effect.
   */
  #renamed(had: number, token: number): void {
    const bound = this.#bounds.get(had);
    if (bound === undefined) return;
    this.#bounds.stop(had);
    this.#count(token, bound.value.name, bound.deadline);
  }

  #count(token: number, name: string, deadline: number): void {
    this.#bounds.start(token, { kind: 'overdue', name, token }, deadline);
  }
}
