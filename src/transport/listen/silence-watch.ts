import type { Http2Session } from 'node:http2';
import type { Clock, Timer } from '../../platform/index.ts';

/**
 * Pings a connection on which nothing has arrived for a whole interval, and closes it if the next one is silent too. The
 * keepalive of gRPC would also ping all those that are in use.
 */
export class SilenceWatch {
  readonly #session: Http2Session;
  readonly #clock: Clock;
  readonly #intervalMs: number;
  #timer: Timer;
  #bytesRead = 0;
  #isAnswerDue = false;

  /** Watches until the connection has ended. */
  constructor(session: Http2Session, clock: Clock, intervalMs: number) {
    this.#session = session;
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#timer = this.#checkLater();
    session.on('close', () => this.#timer.cancel());
  }

  #checkLater(): Timer {
    return this.#clock.after(this.#intervalMs, () => this.#check());
  }

  #check(): void {
    const session = this.#session;
    if (session.destroyed) return;
    const { bytesRead } = session.socket;
    const isSilent = bytesRead === this.#bytesRead;
    if (isSilent && this.#isAnswerDue) return session.destroy();
    this.#bytesRead = bytesRead;
    this.#isAnswerDue = isSilent;
    this.#timer = this.#checkLater();
    if (!isSilent) return;
    // Not every runtime counts the bytes that HTTP/2 reads.
    session.ping((error) => {
      if (error === null) this.#isAnswerDue = false;
    });
  }
}
