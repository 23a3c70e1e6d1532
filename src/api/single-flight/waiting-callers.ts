import type { Caller } from './caller.ts';

/**
 * The callers that wait for one key, in the order of their calls. Each new caller causes a read, so this also knows the
 * newcomers: those for whom no read has been answered yet. Only one read may be under way at a time.
 */
export class WaitingCallers implements Iterable<Caller> {
  readonly #all = new Set<Caller>();
  /** The newcomers that came before the latest read was sent, and those that came after it. */
  readonly #beforeRead = new Set<Caller>();
  readonly #afterRead = new Set<Caller>();

  get size(): number {
    return this.#all.size;
  }

  [Symbol.iterator](): Iterator<Caller> {
    return this.#all.values();
  }

  add(caller: Caller): void {
    this.#all.add(caller);
    this.#afterRead.add(caller);
  }

  /** Returns whether it was waiting. */
  delete(caller: Caller): boolean {
    this.#beforeRead.delete(caller);
    this.#afterRead.delete(caller);
    return this.#all.delete(caller);
  }

  /** A read is sent. Its answer counts for all who wait now, and for nobody who comes later. */
  beginRead(): void {
    for (const caller of this.#afterRead) this.#beforeRead.add(caller);
    this.#afterRead.clear();
  }

  /** That read has found the result with this token, or 0 for none. Returns the callers for whom it was the first. */
  endRead(token: number): readonly Caller[] {
    const newcomers = [...this.#beforeRead];
    this.#beforeRead.clear();
    for (const caller of newcomers) caller.seen = token;
    return newcomers;
  }

  /** All but the newcomers. */
  withRead(): readonly Caller[] {
    return [...this.#all].filter(({ seen }) => seen !== undefined);
  }
}
