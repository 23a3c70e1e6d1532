import type { Readable } from 'node:stream';
import { type Answer, problem } from './answers.ts';

/** It has room for the most locks with the longest names, even if JSON escapes each of their characters. */
const bodyBytesMax = 256 * 1_024;

/** For all unfinished bodies together. */
const budgetBytes = 16 * 1_024 * 1_024;

/** A body up to this size does not count, so that the budget never keeps out a renewal or a release. */
const freeBytes = 1_024;

const tooLarge = problem(413, { code: 'LIMIT_EXCEEDED', detail: `a body can have at most ${bodyBytesMax} bytes` });

const displaced = problem(503, {
  code: 'OVERLOADED',
  retryable: true,
  detail: `unfinished bodies take more than ${budgetBytes} bytes, and this was the oldest. Send the request again, without a pause`,
});

/** Reads the bodies of requests within a common budget. If that is used up, the oldest gives way, so callers that hang block nobody. */
export class Bodies {
  /** The size of each body that counts, by the function that refuses it. The oldest is first. */
  readonly #sizes = new Map<Refuse, number>();
  #bytes = 0;

  /** Calls `done` with the body, or with a refusal as soon as there is one. It is not called if the caller disconnects first. */
  read(request: Readable, done: (result: Uint8Array | Answer) => void): void {
    // One buffer, because a list of tiny chunks takes many times their size.
    let buffer = Buffer.alloc(0);
    let length = 0;
    const stop = (): void => {
      // The rest is read and dropped, because most callers read no answer until they have sent everything.
      request.off('data', take).off('end', end).off('close', stop).resume();
      this.#bytes -= this.#sizes.get(finish) ?? 0;
      this.#sizes.delete(finish);
    };
    const finish = (result: Uint8Array | Answer): void => {
      stop();
      done(result);
    };
    const end = (): void => finish(buffer.subarray(0, length));
    const take = (chunk: Buffer): void => {
      const needed = length + chunk.length;
      if (needed > bodyBytesMax) return finish(tooLarge);
      if (needed > buffer.length)
        buffer = Buffer.concat([buffer], Math.min(bodyBytesMax, Math.max(needed, 2 * length)));
      length += chunk.copy(buffer, length);
      if (length > freeBytes) this.#count(finish, buffer.length);
    };
    request.on('data', take).on('end', end).on('close', stop);
  }

  #count(refuse: Refuse, size: number): void {
    this.#bytes += size - (this.#sizes.get(refuse) ?? 0);
    this.#sizes.set(refuse, size);
    for (const refuseOldest of this.#sizes.keys()) {
      if (this.#bytes <= budgetBytes) return;
      refuseOldest(displaced);
    }
  }
}

type Refuse = (refusal: Answer) => void;
