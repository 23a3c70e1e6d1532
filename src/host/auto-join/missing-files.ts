import type { Clock } from '../../platform/index.ts';

/**
 * How long a process waits for its files before it starts a blank node, in milliseconds. A longer time delays the replacement of a
 * lost disk. With a shorter one, a member whose disk is remounted is replaced needlessly.
 */
const waitMs = 15_000;

/** How often it looks for them, in milliseconds. */
const lookMs = 1_000;

/**
 * Knows whether the files of a process's last member are missing from its directory, and since when.
 *
 * A folder that was renamed or unmounted looks like a deleted one, but may return. A blank node would make a new directory in its
 * place, so the process first waits for its files. It goes on looking for them afterwards, and founds no new cluster meanwhile.
 */
export class MissingFiles {
  readonly #clock: Clock;
  /** Undefined while they are there. */
  #awaitedUntil: number | undefined;
  #haveVanished = false;
  #lookAt = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get areMissing(): boolean {
    return this.#awaitedUntil !== undefined;
  }

  /** Whether they are missing although this process has not moved them aside. They may return, with all that the cluster knew. */
  get haveVanished(): boolean {
    return this.#haveVanished;
  }

  /** Whether it is too early for a blank node. */
  get areAwaited(): boolean {
    return this.#clock.now() < (this.#awaitedUntil ?? Number.NEGATIVE_INFINITY);
  }

  /** The result of a look at the directory. */
  looked(areMissing: boolean): void {
    const now = this.#clock.now();
    this.#haveVanished = areMissing && (this.#haveVanished || !this.areMissing);
    this.#awaitedUntil = areMissing ? (this.#awaitedUntil ?? now + waitMs) : undefined;
    this.#lookAt = now + lookMs;
  }

  /** Whether the next look is due. If so, it must report the result to `looked`. */
  beginLook(): boolean {
    if (this.#clock.now() < this.#lookAt) return false;
    this.#lookAt = Number.POSITIVE_INFINITY;
    return true;
  }

  /** The process has emptied the directory itself, so nothing will return. */
  giveUp(): void {
    this.#awaitedUntil = Number.NEGATIVE_INFINITY;
  }
}
