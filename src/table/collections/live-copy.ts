import { type StepCounter, type Steps, sortInSteps } from './steps.ts';

/**
 * Copies records in steps while they change. A record that changes is copied again, so after `scan` and `refresh` the copies
 * show one moment.
 */
export class LiveCopy<Source, Copy extends object> {
  readonly #copyOf: (record: Source) => Copy | undefined;
  readonly #counter: StepCounter;
  /** What `scan` has found, in the same order. */
  readonly #records: Source[] = [];
  readonly #copies: Copy[] = [];
  /** The records that have changed since the last `refresh`, and whether they still exist. */
  readonly #stale = new Map<Source, boolean>();
  /** These count in place of what `scan` has found. */
  readonly #newer = new Map<Source, Copy | undefined>();

  /** `copyOf` returns undefined for a record that is left out. */
  constructor(copyOf: (record: Source) => Copy | undefined, counter: StepCounter) {
    this.#copyOf = copyOf;
    this.#counter = counter;
  }

  /** Must be called for each record that is added, changed or removed. */
  changed(record: Source, exists: boolean): void {
    this.#stale.set(record, exists);
  }

  /** A map has its later additions at the end. `changed` tells of them, so the scan ends however fast the map grows. */
  *scan(map: { readonly size: number; values(): Iterable<Source> }): Steps<void> {
    let left = map.size;
    for (const record of map.values()) {
      const copy = this.#copyOf(record);
      if (copy !== undefined) {
        this.#records.push(record);
        this.#copies.push(copy);
      }
      left -= 1;
      if (this.#counter.endsStep()) yield;
      if (left === 0) return;
    }
  }

  refresh(): void {
    for (const [record, exists] of this.#stale) this.#newer.set(record, exists ? this.#copyOf(record) : undefined);
    this.#stale.clear();
  }

  /** The copies as of the last `refresh`. */
  *sorted(compare: (one: Copy, other: Copy) => number): Steps<readonly Copy[]> {
    const copies: Copy[] = [];
    for (let at = 0; at < this.#records.length; at += 1) {
      const record = this.#records[at];
      const copy = this.#copies[at];
      if (record !== undefined && copy !== undefined && !this.#newer.has(record)) copies.push(copy);
      if (this.#counter.endsStep()) yield;
    }
    for (const copy of this.#newer.values()) {
      if (copy !== undefined) copies.push(copy);
      if (this.#counter.endsStep()) yield;
    }
    return yield* sortInSteps(copies, compare, this.#counter);
  }
}
