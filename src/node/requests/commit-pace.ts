/** A commit is slow if the node has waited this many milliseconds for it. A lane's requests cost far less processor time. */
const slowMs = 200;

/** A longer gap between two turns may have been work or a pause of the process, so only this much of it counts as waiting. */
const gapMsMax = 50;

/**
 * Notices that the node mostly waits for commits, as with slow disks. A commit then takes as long for thousands of requests as for
 * one, so holding some back helps nobody. One slow commit can be an election or a stall, so it takes two in a row.
 */
export class CommitPace {
  #turnAt = 0;
  /** Since the last answer. */
  #waitedMs = 0;
  #answeredAt = Number.NEGATIVE_INFINITY;
  #slowCommitAt = Number.NEGATIVE_INFINITY;
  #lastWaitMs = 0;
  #slowUntil = Number.NEGATIVE_INFINITY;

  isSlow(now: number): boolean {
    return now < this.#slowUntil;
  }

  /** Call it in each turn in which a request is in progress. */
  waiting(now: number): void {
    this.#waitedMs += Math.min(gapMsMax, now - this.#turnAt);
    this.#turnAt = now;
  }

  answered(now: number): void {
    if (this.#waitedMs >= slowMs) {
      const commitMs = Math.min(this.#waitedMs, this.#lastWaitMs);
      // It holds for a few such commits, because disks vary.
      if (this.#answeredAt - this.#slowCommitAt < commitMs) this.#slowUntil = now + 4 * commitMs;
      this.#slowCommitAt = now;
      this.#lastWaitMs = this.#waitedMs;
    }
    this.#waitedMs = 0;
    this.#answeredAt = now;
  }
}
