import { type Serial, SerialMap } from '../../table/index.ts';

interface Entry<T> {
  readonly item: T;
  readonly deadline: number;
  place: number;
}

/** Items in the order of their deadlines: a binary heap from which any item can be deleted. */
export class DeadlineQueue<T extends Serial> {
  readonly #heap: Entry<T>[] = [];
  readonly #entries = new SerialMap<T, Entry<T>>();

  /** Adds an item, or changes its deadline. */
  set(item: T, deadline: number): void {
    this.delete(item);
    const entry = { item, deadline, place: this.#heap.length };
    this.#entries.set(item, entry);
    this.#heap.push(entry);
    this.#moveUp(entry);
  }

  delete(item: T): void {
    const entry = this.#entries.get(item);
    const last = this.#heap.at(-1);
    if (entry === undefined || last === undefined) return;
    this.#entries.delete(item);
    this.#swap(entry, last);
    this.#heap.pop();
    if (last === entry) return;
    this.#moveUp(last);
    this.#moveDown(last);
  }

  hasDue(now: number): boolean {
    return (this.#heap[0]?.deadline ?? Number.POSITIVE_INFINITY) <= now;
  }

  /** Removes and returns at most `countMax` items whose deadline is not after `now`, the earliest first. */
  takeDue(now: number, countMax: number): readonly T[] {
    const due: T[] = [];
    while (due.length < countMax) {
      const first = this.#heap[0];
      if (first === undefined || first.deadline > now) break;
      due.push(first.item);
      this.delete(first.item);
    }
    return due;
  }

  #moveUp(entry: Entry<T>): void {
    while (entry.place > 0) {
      const parent = this.#heap[(entry.place - 1) >> 1];
      if (parent === undefined || parent.deadline <= entry.deadline) return;
      this.#swap(entry, parent);
    }
  }

  #moveDown(entry: Entry<T>): void {
    for (;;) {
      const left = this.#heap[2 * entry.place + 1];
      const right = this.#heap[2 * entry.place + 2];
      const child = left !== undefined && right !== undefined && right.deadline < left.deadline ? right : left;
      if (child === undefined || entry.deadline <= child.deadline) return;
      this.#swap(entry, child);
    }
  }

  #swap(one: Entry<T>, other: Entry<T>): void {
    const { place } = one;
    one.place = other.place;
    other.place = place;
    this.#heap[one.place] = one;
    this.#heap[other.place] = other;
  }
}
