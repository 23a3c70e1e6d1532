import type { TimePassed } from '../../../src/commands/index.ts';

/** The logged time in the model. Unlike the table, it keeps a sum for each limit. */
export class ModelTime {
  loggedMs = 0;
  /** By the hold, delay or result. A limit is missing until its first time record. */
  readonly #passedMs = new Map<object, number>();

  log({ fromMs, ms }: TimePassed, running: readonly object[]): void {
    if (fromMs !== this.loggedMs) return;
    this.loggedMs += ms;
    for (const limit of running) {
      const passedMs = this.#passedMs.get(limit);
      this.#passedMs.set(limit, passedMs === undefined ? 0 : passedMs + ms);
    }
  }

  keepOnly(running: readonly object[]): void {
    for (const limit of this.#passedMs.keys()) if (!running.includes(limit)) this.#passedMs.delete(limit);
  }

  remainingMs(limit: object, ms: number): number | undefined {
    const passedMs = this.#passedMs.get(limit);
    return passedMs === undefined ? undefined : ms - passedMs;
  }
}
