import type { Clock } from '../../platform/index.ts';

/** Tells when the status of a node may have changed, so that nobody needs a timer that would wake an idle process. */
export class StatusWatchers {
  readonly #clock: Pick<Clock, 'soon'>;
  readonly #watchers = new Set<() => void>();
  #isScheduled = false;

  constructor(clock: Pick<Clock, 'soon'>) {
    this.#clock = clock;
  }

  /** Returns a function that ends the watch. */
  add(watcher: () => void): () => void {
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /** The watchers are called soon afterwards, because they may call the node, which must not happen within its turn. */
  notify(): void {
    if (this.#isScheduled || this.#watchers.size === 0) return;
    this.#isScheduled = true;
    this.#clock.soon(() => {
      this.#isScheduled = false;
      for (const watcher of this.#watchers) watcher();
    });
  }
}
