/** Sends items in order, with a limit on how many are unanswered. The others wait, the urgent ones in front. */
export class SendWindow<T> {
  #underWayMax: number;
  readonly #waiting = new Map<number, T>();
  /** Those of the waiting items that go first. */
  readonly #urgent = new Map<number, T>();
  readonly #underWay = new Map<number, T>();

  constructor(underWayMax: number) {
    this.#underWayMax = underWayMax;
  }

  /** The items that are unanswered or wait. */
  get size(): number {
    return this.#underWay.size + this.#waiting.size;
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
    return this.#waiting.has(id);
  }

  /** The item was answered or is not needed any more. */
  delete(id: number): void {
    this.#waiting.delete(id);
    this.#urgent.delete(id);
    this.#underWay.delete(id);
  }

  /** The unanswered items were lost. They are sent again, before those that waited and are not urgent. */
  restart(underWayMax: number = this.#underWayMax): void {
    this.#underWayMax = underWayMax;
    const all = [...this.#underWay, ...this.#waiting];
    this.#underWay.clear();
    this.#waiting.clear();
    for (const [id, item] of all) this.#waiting.set(id, item);
  }

  /** The next item to send, which then counts as unanswered. Undefined if there is none, or if the limit is reached. */
  next(): { readonly id: number; readonly item: T } | undefined {
    if (this.#underWay.size >= this.#underWayMax) return undefined;
    for (const [id, item] of this.#urgent.size > 0 ? this.#urgent : this.#waiting) {
      this.#urgent.delete(id);
      this.#waiting.delete(id);
      this.#underWay.set(id, item);
      return { id, item };
    }
    return undefined;
  }
}
