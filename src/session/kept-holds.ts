import type { StateChanges } from './state-changes.ts';

/** The holds that a closing provider keeps, because their work is still running, their release waits for a write, or their lock delay has yet to begin. */
export class KeptHolds {
  readonly #changes: StateChanges;
  readonly #holds = new Set<object>();
  #whenEmpty: (() => void) | undefined;

  constructor(changes: StateChanges) {
    this.#changes = changes;
  }

  get isEmpty(): boolean {
    return this.#holds.size === 0;
  }

  has(hold: object): boolean {
    return this.#holds.has(hold);
  }

  add(hold: object): void {
    this.#holds.add(hold);
  }

  delete(hold: object): void {
    this.#holds.delete(hold);
    this.#notifyIfEmpty();
  }

  /** Calls `done` once, as soon as no hold is kept. */
  whenEmpty(done: () => void): void {
    this.#whenEmpty = done;
    this.#notifyIfEmpty();
  }

  #notifyIfEmpty(): void {
    const done = this.#whenEmpty;
    if (done === undefined || this.#holds.size > 0) return;
    this.#whenEmpty = undefined;
    this.#changes.defer(done);
  }
}
