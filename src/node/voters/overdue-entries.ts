import type { LogIndex } from '../../../raft/index.ts';
import { lagAllowanceMax } from '../health/thresholds.ts';

/**
 * Which log entries a member must have stored by now. The time counts from the commit, and a slow commit adds as much as it
 * took itself. So a member is compared with the majority, and nobody is late just because the whole cluster is slow or idle.
 */
export class OverdueEntries {
  readonly #limitMs: number;
  /** Committed entries whose time is not over yet. Each call of `observe` adds at most one. */
  #due: readonly { readonly index: LogIndex; readonly at: number }[] = [];
  /** An entry whose commit is being timed. */
  #sample: { readonly index: LogIndex; readonly since: number } | undefined;
  /** How long the last commit took. It is 0 for one that began and ended between two calls of `observe`. */
  #lastCommitMs = 0;
  #commitIndex: LogIndex = 0;
  #index: LogIndex = 0;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** The last entry whose time is over. It is committed, and never falls. */
  get index(): LogIndex {
    return this.#index;
  }

  /** How long a commit takes: as long as the last one, or the present one if that is longer. */
  commitMs(now: number): number {
    return Math.max(this.#lastCommitMs, now - (this.#sample?.since ?? now));
  }

  observe(commitIndex: LogIndex, lastIndex: LogIndex, now: number): void {
    if (commitIndex > this.#commitIndex) {
      const waitedMs = now - (this.#sample?.since ?? now);
      if ((this.#sample?.index ?? 0) <= commitIndex) this.#lastCommitMs = waitedMs;
      const allowanceMs = Math.min(waitedMs, lagAllowanceMax * this.#limitMs);
      this.#due = [...this.#due, { index: commitIndex, at: now + this.#limitMs + allowanceMs }];
      this.#commitIndex = commitIndex;
    }
    if (this.#sample === undefined || this.#sample.index <= commitIndex) {
      this.#sample = lastIndex > commitIndex ? { index: lastIndex, since: now } : undefined;
    }
    for (const { index, at } of this.#due) if (at <= now) this.#index = Math.max(this.#index, index);
    this.#due = this.#due.filter(({ index }) => index > this.#index);
  }
}
