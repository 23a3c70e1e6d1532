interface Countdown<Value> {
  readonly value: Value;
  readonly deadline: number;
  isProposed: boolean;
}

/** Proposes the end of a countdown. `refused` is called if the command certainly did not enter the log. */
export type ProposeEnd<Value> = (value: Value, refused: () => void) => void;

/** The most countdowns that are ended in one sweep, so that many that are due after an outage are spread out. */
const endsPerSweepMax = 64;

/** Deadlines that a leader enforces by commands. One whose command is refused is due again in the next sweep. */
export class Countdowns<Key, Value> {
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
  sweep(now: number, propose: ProposeEnd<Value>, isObsolete?: (value: Value) => boolean): void {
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
