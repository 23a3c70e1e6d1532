/** How often a lock was requested while it was busy. */
export interface Contended {
  readonly name: string;
  /** Requests that had to wait. It is never too high. */
  readonly queued: number;
  /** Requests that ended without the lock. */
  readonly cancelled: number;
}

interface Counter {
  queued: number;
  cancelled: number;
  /** How much of `queued` may belong to names that this one has replaced. */
  inherited: number;
}

/** The period that is counted, in milliseconds, and the shorter periods that it is made of. */
const windowMs = 300_000;
const sliceMs = 30_000;

/** The most names in one slice. */
const namesMax = 128;

/**
 * Finds the locks for which most requests had to wait in the last five minutes, in bounded memory. Each slice of 30
 * seconds is a Space-Saving sketch: if it is full, a new name replaces the rarest one and inherits its count. A lock with
 * more than 1/128 of all waits in a slice is therefore always found.
 */
export class ContentionSketch {
  readonly #slices = new Map<number, Map<string, Counter>>();
  #isFull = false;

  /** Counts a request that has to wait. `time`: of the event, in milliseconds since 1970. */
  queued(name: string, time: number): void {
    this.#counterOf(name, time).queued += 1;
  }

  /** Counts a request that ended without the lock, however long it has waited. */
  cancelled(name: string, time: number): void {
    this.#counterOf(name, time).cancelled += 1;
  }

  /** The most contended locks, the first one most. `now`: in milliseconds since 1970. */
  top(count: number, now: number): readonly Contended[] {
    this.#dropBefore(now - windowMs);
    const sums = new Map<string, Contended>();
    for (const slice of this.#slices.values()) {
      for (const [name, { queued, cancelled, inherited }] of slice) {
        const sum = sums.get(name);
        sums.set(name, {
          name,
          queued: (sum?.queued ?? 0) + queued - inherited,
          cancelled: (sum?.cancelled ?? 0) + cancelled,
        });
      }
    }
    return [...sums.values()].sort((a, b) => b.queued - a.queued || (a.name < b.name ? -1 : 1)).slice(0, count);
  }

  /** Whether counts may be too low, because more locks were contended than a slice has room for. */
  get isPartial(): boolean {
    return this.#isFull;
  }

  #counterOf(name: string, time: number): Counter {
    this.#dropBefore(time - windowMs);
    const slice = this.#slices.getOrInsertComputed(Math.floor(time / sliceMs), () => new Map());
    return slice.getOrInsertComputed(name, () => {
      const inherited = slice.size < namesMax ? 0 : this.#replaceRarest(slice);
      return { queued: inherited, cancelled: 0, inherited };
    });
  }

  #replaceRarest(slice: Map<string, Counter>): number {
    this.#isFull = true;
    let [rarest, least] = ['', Number.POSITIVE_INFINITY];
    for (const [name, { queued }] of slice) if (queued < least) [rarest, least] = [name, queued];
    slice.delete(rarest);
    return least;
  }

  /** Times of events can fall a little, so slices are not necessarily in order. */
  #dropBefore(time: number): void {
    for (const at of this.#slices.keys()) if ((at + 1) * sliceMs <= time) this.#slices.delete(at);
    if (this.#slices.size === 0) this.#isFull = false;
  }
}
