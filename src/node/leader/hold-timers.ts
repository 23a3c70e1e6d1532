import type { Command, HoldStarted, LockDelayExpired, MaxHoldExpired, TableEvent } from '../../commands/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';

type TimerDeps = Pick<DutyDeps, 'table' | 'clock' | 'propose'>;

/**
 * The leader's deadlines for holds with `maxHold`. It counts from when it executed the holder's report that the hold
 * has begun. The holder has started to count before that, and a new leader starts again. So the holder always gives up
 * before the lock is granted to another session. If this process is paused, the hold ends later, never earlier.
 */
export class MaxHoldTimers implements Duty {
  readonly #deps: TimerDeps;
  /** By token. */
  readonly #bounds = new Countdowns<number, MaxHoldExpired>();

  constructor(deps: TimerDeps) {
    this.#deps = deps;
  }

  caughtUp(now: number): void {
    this.#countAll(now);
  }

  executed(command: Command): void {
    if (command.kind === 'begun') this.#begun(command, this.#deps.clock.now());
    // A restore brings back holds that had begun.
    else if (command.kind === 'unseal') this.#countAll(this.#deps.clock.now());
  }

  onEvent(event: TableEvent): void {
    if (this.#bounds.isEmpty) return;
    if (event.kind === 'released' || event.kind === 'lost') this.#bounds.stop(event.token);
    else if (event.kind === 'converted' && event.had !== event.token) this.#renamed(event.had, event.token);
  }

  /** Ends the holds whose time has passed. */
  sweep(now: number): void {
    this.#bounds.sweep(now, this.#deps.propose);
  }

  #countAll(now: number): void {
    this.#bounds.clear();
    for (const { name, token, holdMsMax } of this.#deps.table().views.bounds()) {
      this.#count(token, name, now + holdMsMax);
    }
  }

  /** A holder reported that its hold has begun. Repeated reports have no effect. */
  #begun({ name, token }: HoldStarted, now: number): void {
    if (this.#bounds.get(token) !== undefined) return;
    const holdMsMax = this.#deps.table().views.boundOf(name, token);
    if (holdMsMax !== undefined) this.#count(token, name, now + holdMsMax);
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

/**
 * The leader's deadlines for lock delays. It counts from when it executed the end of the hold, and a new leader starts
 * again. So a delay lasts at least as long as requested. If this process is paused, the delay ends later, never
 * earlier.
 */
export class LockDelayTimers implements Duty {
  readonly #deps: TimerDeps;
  /** By name of the lock. */
  readonly #delays = new Countdowns<string, LockDelayExpired>();

  constructor(deps: TimerDeps) {
    this.#deps = deps;
  }

  caughtUp(now: number): void {
    for (const { name, token, delayMs } of this.#deps.table().views.delays()) this.#count(name, token, now + delayMs);
  }

  /** A new delay of the same lock replaces the former one, as in the table. */
  onEvent(event: TableEvent): void {
    if (event.kind === 'delayed') this.#count(event.name, event.token, this.#deps.clock.now() + event.delayMs);
  }

  /** Ends the delays that are over. */
  sweep(now: number): void {
    const { table, propose } = this.#deps;
    // An administrator may have ended a delay already.
    this.#delays.sweep(now, propose, ({ name, token }) => table().views.delayAt(name) !== token);
  }

  #count(name: string, token: number, deadline: number): void {
    this.#delays.start(name, { kind: 'delay-over', name, token }, deadline);
  }
}

interface Countdown<Value> {
  readonly value: Value;
  readonly deadline: number;
  isProposed: boolean;
}

/** The most countdowns that are ended in one sweep, so that many that are due after an outage are spread out. */
const endsPerSweepMax = 64;

/** Deadlines that a leader enforces by commands. One whose command is refused is due again in the next sweep. */
class Countdowns<Key, Value extends Command> {
  readonly #running = new Map<Key, Countdown<Value>>();

  get isEmpty(): boolean {
    return this.#running.size === 0;
  }

  get(key: Key): { readonly value: Value; readonly deadline: number } | undefined {
    return this.#running.get(key);
  }

  /** Replaces a countdown with the same key. */
  start(key: Key, value: Value, deadline: number): void {
    this.#running.set(key, { value, deadline, isProposed: false });
  }

  stop(key: Key): void {
    this.#running.delete(key);
  }

  clear(): void {
    this.#running.clear();
  }

  /** Proposes the ends that are due, and forgets the due countdowns that are obsolete. */
  sweep(now: number, propose: DutyDeps['propose'], isObsolete?: (value: Value) => boolean): void {
    let room = endsPerSweepMax;
    for (const [key, countdown] of this.#running) {
      if (room <= 0) return;
      if (countdown.deadline > now) continue;
      if (isObsolete?.(countdown.value) === true) this.#running.delete(key);
      else if (!countdown.isProposed) {
        room -= 1;
        countdown.isProposed = true;
        propose(countdown.value, () => {
          countdown.isProposed = false;
        });
      }
    }
  }
}
