import type { Command, HoldName } from '../../commands/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';

type TimerDeps = Pick<DutyDeps, 'table' | 'clock' | 'propose'>;

/** Deadlines are rounded up to a multiple of this, in milliseconds. */
const slotMs = 10;

/** The most results that are ended in one sweep, so that many that are due at once do not block the event loop. */
const endsPerSweepMax = 4_096;

/**
 * The leader's deadlines for the results of single flights. It counts from when it executed the publication, and a new leader
 * starts again. So a result is kept at least as long as requested. There can be very many, so a sweep looks only at the due ones.
 */
export class ResultTimers implements Duty {
  readonly #deps: TimerDeps;
  /** By the slot of time in which they are due. */
  readonly #due = new Map<number, HoldName[]>();
  /** The tokens of the results that have a deadline. */
  readonly #counted = new Set<number>();
  /** The first slot that was not swept completely. */
  #slot = 0;

  constructor(deps: TimerDeps) {
    this.#deps = deps;
  }

  caughtUp(now: number): void {
    this.#slot = Math.floor(now / slotMs);
    for (const { name, token, keepMs } of this.#deps.table().views.keptResults()) {
      this.#count({ name, token }, now + keepMs);
    }
  }

  executed(command: Command): void {
    const asked = command.kind === 'guarded' ? command.request : command;
    if (asked.kind === 'result-over') this.#counted.delete(asked.token);
    if (asked.kind !== 'publish' || this.#counted.has(asked.token)) return;
    const { name, token, keepMs } = asked;
    const result = this.#deps.table().views.result(name);
    if (result?.token === token && result.isKept) this.#count({ name, token }, this.#deps.clock.now() + keepMs);
  }

  sweep(now: number): void {
    const ending: HoldName[] = [];
    while (this.#slot * slotMs <= now && ending.length < endsPerSweepMax) {
      const due = this.#due.get(this.#slot) ?? [];
      ending.push(...due.splice(ending.length - endsPerSweepMax));
      if (due.length > 0) break;
      this.#due.delete(this.#slot);
      this.#slot += 1;
    }
    for (const result of ending) this.#deps.propose({ kind: 'result-over', ...result }, () => this.#count(result, now));
  }

  #count(result: HoldName, deadline: number): void {
    const slot = Math.max(this.#slot, Math.ceil(deadline / slotMs));
    const due = this.#due.get(slot);
    if (due === undefined) this.#due.set(slot, [result]);
    else due.push(result);
    this.#counted.add(result.token);
  }
}
