import { type Answer, lossesKeptMax, type RevokedHold, type Sequence } from '../commands/index.ts';
import type { Hold } from './hold.ts';
import type { PendingReleases } from './pending-releases.ts';
import type { TerminationCause } from './reply-handler.ts';
import { revocationCause, unknownHold } from './termination-cause.ts';

/** Handles the revocation of single holds of a session. The session and its other holds continue. */
export class RevokedHolds {
  readonly #holds: Set<Hold>;
  readonly #releases: PendingReleases;
  readonly #acknowledge: (revoked: RevokedHold) => void;
  /** By token: revoked holds whose grant this process has not received yet. */
  readonly #early = new Map<number, RevokedHold>();

  /** The latest tokens that are known to be over. A further entry of a reentrant lock can still arrive with one. */
  readonly #ended = new Map<number, TerminationCause>();
  /** The token of each release that has no answer yet. */
  readonly #releasing = new Map<Sequence, number>();

  /** `holds`: all holds of the session; revoked ones are removed from this set. */
  constructor(holds: Set<Hold>, releases: PendingReleases, acknowledge: (revoked: RevokedHold) => void) {
    this.#holds = holds;
    this.#releases = releases;
    this.#acknowledge = acknowledge;
  }

  /** Whether a revocation has arrived before its grant. */
  get areEarly(): boolean {
    return this.#early.size > 0;
  }

  /** Handles a revocation. `isQuiet`: no request is open, so no grant can still arrive. */
  receive(revoked: RevokedHold, isQuiet: boolean): void {
    this.#remember(revoked.token, revocationCause(revoked));
    const holds = this.#holdsWith(revoked.token);
    if (holds.length > 0) this.#lose(holds, revoked);
    else if (this.#releases.lose(revoked.token, revocationCause(revoked))) return;
    else if (isQuiet) this.#acknowledge(revoked);
    else this.#early.set(revoked.token, revoked);
  }

  /** A release of this token was sent. */
  releasing(sequence: Sequence, token: number): void {
    this.#releasing.set(sequence, token);
  }

  /**
   * A release makes the cluster forget the revocation of its token. If that was never received, the answer is the only
   * notice for the other entries of a reentrant lock.
   */
  answered(sequence: Sequence, answer: Answer): void {
    const token = this.#releasing.get(sequence);
    if (token === undefined) return;
    this.#releasing.delete(sequence);
    if (answer.kind !== 'not-held') return;
    this.#remember(token, unknownHold);
    const holds = this.#holdsWith(token);
    this.#markLost(holds, unknownHold);
    for (const hold of holds) hold.emit('lost');
  }

  /** The hold has a new token. If the hold with this token was revoked before, it is lost. */
  recheck(hold: Hold): void {
    const revoked = this.areEarly ? this.#early.get(hold.token) : undefined;
    if (revoked !== undefined) return this.#lose([hold], revoked);
    const cause = this.#ended.get(hold.token);
    if (cause === undefined || hold.isGone) return;
    this.#markLost([hold], cause);
    hold.emit('lost');
  }

  /** No grant can arrive any more, so all early revocations are acknowledged and dropped. */
  forgetEarly(): void {
    for (const revoked of this.#early.values()) this.#acknowledge(revoked);
    this.#early.clear();
  }

  /** `holds`: all entries of one grant. */
  #lose(holds: readonly Hold[], revoked: RevokedHold): void {
    this.#markLost(holds, revocationCause(revoked));
    this.#acknowledge(revoked);
    for (const hold of holds) hold.emit('lost');
  }

  #markLost(holds: readonly Hold[], cause: TerminationCause): void {
    for (const hold of holds) {
      this.#holds.delete(hold);
      hold.markLost(cause);
    }
  }

  #remember(token: number, cause: TerminationCause): void {
    if (!this.#ended.has(token)) this.#ended.set(token, cause);
    const [oldest] = this.#ended.keys();
    if (oldest !== undefined && this.#ended.size > lossesKeptMax) this.#ended.delete(oldest);
  }

  #holdsWith(token: number): readonly Hold[] {
    return [...this.#holds].filter((hold) => hold.token === token);
  }
}
