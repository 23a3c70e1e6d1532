/** An element of a `LinkedQueue`. Only the queue writes these fields. */
export interface Linked<T> {
  ahead: T | undefined;
  behind: T | undefined;
}

/** A queue as others see it. */
export interface ReadonlyQueue<T> extends Iterable<T> {
  readonly head: T | undefined;
  readonly tail: T | undefined;
  readonly length: number;
}

/**
 * A doubly linked list in order of arrival, such as that of the waiters of a lock. Adding and removing take constant
 * time. A record is in at most one queue.
 */
export class LinkedQueue<T extends Linked<T>> implements ReadonlyQueue<T> {
  #head: T | undefined;
  #tail: T | undefined;
  #length = 0;

  get head(): T | undefined {
    return this.#head;
  }

  get tail(): T | undefined {
    return this.#tail;
  }

  get length(): number {
    return this.#length;
  }

  push(record: T): void {
    record.ahead = this.#tail;
    record.behind = undefined;
    if (this.#tail === undefined) this.#head = record;
    else this.#tail.behind = record;
    this.#tail = record;
    this.#length += 1;
  }

  /** Adds a record at the front. */
  unshift(record: T): void {
    record.ahead = undefined;
    record.behind = this.#head;
    if (this.#head === undefined) this.#tail = record;
    else this.#head.ahead = record;
    this.#head = record;
    this.#length += 1;
  }

  /** The record must be in this queue. */
  remove(record: T): void {
    if (record.ahead === undefined) this.#head = record.behind;
    else record.ahead.behind = record.behind;
    if (record.behind === undefined) this.#tail = record.ahead;
    else record.behind.ahead = record.ahead;
    record.ahead = undefined;
    record.behind = undefined;
    this.#length -= 1;
  }

  *[Symbol.iterator](): Generator<T, void> {
    for (let record = this.#head; record !== undefined; record = record.behind) yield record;
  }
}
