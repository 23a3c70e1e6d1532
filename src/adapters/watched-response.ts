import type { ServerResponse } from 'node:http';
import { silenceMs } from './disconnect.ts';
import { latch } from './lazy-result.ts';

/**
 * Watches a response of Node.js, to know when its handler has answered. The end of the connection does not show that: the
 * client may leave earlier.
 */
export class WatchedResponse {
  readonly #raw: ServerResponse;
  readonly #onSilence: () => void;
  readonly #over = latch();
  #isAnswered = false;
  /** Whether the handler has written or piped to the response. After a disconnect, `headersSent` does not show that. */
  #hasOutput = false;
  #isOutlivingClient = false;
  #silence: NodeJS.Timeout | undefined;

  /** `onSilence` is called if the handler is given up, because it has stopped writing to a client that has left. */
  constructor(raw: ServerResponse, onSilence: () => void) {
    this.#raw = raw;
    this.#onSilence = onSilence;
    raw.end = intercepted(raw.end, () => this.noteAnswer());
    raw.write = intercepted(raw.write, () => this.noteOutput());
    raw.writeHead = intercepted(raw.writeHead, () => this.noteOutput());
    raw.on('pipe', () => this.noteOutput());
  }

  get isAnswered(): boolean {
    return this.#isAnswered;
  }

  /** Resolves when the handler has answered, or is given up. */
  get over(): Promise<void> {
    return this.#over.opened;
  }

  noteAnswer(): undefined {
    this.#isAnswered = true;
    this.#over.open();
  }

  noteOutput(): undefined {
    this.#hasOutput = true;
    if (this.#isOutlivingClient) this.#restartSilence();
  }

  /**
   * The client has left, and the handler works until it answers. But one that has begun to write often never ends the
   * response, as with `pipe`. Without a limit, every client could then keep the lock for ever.
   */
  async outliveClient(): Promise<void> {
    this.#isOutlivingClient = true;
    if (this.#hasOutput || this.#raw.headersSent) this.#restartSilence();
    await this.#over.opened;
    this.#isOutlivingClient = false;
    clearTimeout(this.#silence);
  }

  #restartSilence(): void {
    const giveUp = (): void => {
      this.#onSilence();
      this.#over.open();
    };
    clearTimeout(this.#silence);
    this.#silence = setTimeout(giveUp, silenceMs).unref();
  }
}

/** `before` can return other arguments for the call. */
export const intercepted = <F extends (...args: never) => unknown>(
  method: F,
  before: (args: readonly unknown[]) => readonly unknown[] | undefined,
): F => new Proxy(method, { apply: (target, receiver, args) => Reflect.apply(target, receiver, before(args) ?? args) });
