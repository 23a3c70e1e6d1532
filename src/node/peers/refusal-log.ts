import { LoggedReasons, type Logger } from '../../platform/index.ts';
import type { Rejection } from '../../transport/index.ts';

/** A peer has a few addresses, and each can answer differently. The oldest refusal is forgotten first. */
const refusalsPerPeerMax = 16;

/** Logs each refusal once until the next connection to the peer, because a refused node tries several times a second. */
export class RefusalLog {
  readonly #logger: Logger;
  readonly #logged = new Map<string, LoggedReasons>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  refused(peer: string, { code, text, by, isExpected }: Rejection): void {
    const logged = this.#logged.getOrInsertComputed(peer, () => new LoggedReasons(refusalsPerPeerMax));
    const reason = `${by} ${code} ${text}`;
    if (!logged.admit(reason)) return;
    // Blank nodes refuse each other like this at every first start, until all of them have met.
    if (code === 'NOT_READY' || isExpected === true) this.#logger.debug({ peer, code }, text);
    else this.#logger.warn({ peer, code }, text);
  }

  connected(peer: string): void {
    this.#logged.delete(peer);
  }
}
