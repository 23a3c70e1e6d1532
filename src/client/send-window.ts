interface Entry<T> {
  readonly id: number;
  readonly item: T;
}

/** Sends items in order, with a limit on how many are unanswered. The others wait, the urgent ones in front. */
export class SendWindow<T> {
  readonly #underWayMax: number;
  readonly #waiting = new Map<number, T>();
  /** Those of the waiting items that go first. */
  readonly #urgent = new Map<number, T>();
  readonly #underWay = new Map<number, T>();
  /** Unanswered items that were sent beyond the limit. */
  readonly #extra = new Map<number, T>();
  /** Former extra items, which now wait for a place within the limit. */
  readonly #returned = new Map<number, T>();

  constructor(underWayMax: number) {
    this.#underWayMax = underWayMax;
  }

  /** The items that are unanswered or wait. */
  get size(): number {
    return this.#underWay.size + this.#extra.size + this.#returned.size + this.#waiting.size;
  }

  /** Whether a further item would have to wait. */
  get isFull(): boolean {
    return this.size >= this.#underWayMax;
  }

  add(id: number, item: T, isUrgent = false): void {
    this.#waiting.set(id, item);
    if (isUrgent) this.#urgent.set(id, item);
  }

  isUnsent(id: number): boolean {
    return this.#waiting.has(id) || this.#returned.has(id);
  }

  /** The item was answered or is not needed any more. */
  delete(id: number): void {
    this.#waiting.delete(id);
    this.#urgent.delete(id);
    this.#underWay.delete(id);
    this.#extra.delete(id);
    this.#returned.delete(id);
  }

  /** The unanswered items were lost. They are sent again, before those that waited and are not urgent. */
  restart(): void {
    const parts = [this.#underWay, this.#returned, this.#extra, this.#waiting];
    const all = parts.flatMap((part) => [...part]);
    for (const part of parts) part.clear();
    for (const [id, item] of all) this.#waiting.set(id, item);
  }

  /** The next item to send, which then counts as unanswered. Undefined if there is none, or if the limit is reached. */
  next(): Entry<T> | undefined {
    if (this.#underWay.size >= this.#underWayMax) return undefined;
    return this.#moveFirst(this.#returned.size > 0 ? this.#returned : this.#waiting, this.#underWay);
  }

  /** Like `next`, but the item takes no place within the limit. */
  nextExtra(): Entry<T> | undefined {
    return this.#moveFirst(this.#waiting, this.#extra);
  }

  /** The first of these items that waits, as the only extra one. Undefined while another is unanswered. */
  nextExtraOf(ids: Iterable<number>): Entry<T> | undefined {
    if (this.#extra.size > 0) return undefined;
    for (const id of ids) {
      const item = this.#waiting.get(id);
      if (item === undefined) continue;
      this.delete(id);
      this.#extra.set(id, item);
      return { id, item };
    }
    return undefined;
  }

  /** An extra item was refused. Only `next` gives it out again. */
  putBack(id: number, isUrgent: boolean): void {
    const item = this.#extra.get(id);
    this.#extra.delete(id);
    if (item === undefined) return;
    this.#returned.set(id, item);
    if (isUrgent) this.#urgent.set(id, item);
  }

  #moveFirst(from: ReadonlyMap<number, T>, to: Map<number, T>): Entry<T> | undefined {
    for (const [id, item] of this.#urgent.size > 0 ? this.#urgent : from) {
      if (to === this.#extra && this.#returned.has(id)) return undefined;
      this.delete(id);
      to.set(id, item);
      return { id, item };
    }
    return undefined;
  }
}
