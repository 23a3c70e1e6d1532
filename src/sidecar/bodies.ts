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

  /**
   * Calls `done` with the body, or with a refusal as soon as there is one. It is not called if the caller disconnects first.
   * Nothing else may read the request, because its chunks are emptied.
   */
  read(request: Readable, done: (result: Uint8Array | Answer) => void): void {
    // One buffer, because a list of tiny chunks takes many times their size. Unlike a copy, `transfer` frees the former one at once.
    let buffer = new ArrayBuffer(0);
    let length = 0;
    const stop = (): void => {
      // The rest is read and dropped, because most callers read no answer until they have sent everything.
      request.off('data', take).off('end', end).off('close', stop);
      this.#bytes -= this.#sizes.get(finish) ?? 0;
      this.#sizes.delete(finish);
      buffer = buffer.transfer(0);
    };
    const finish = (result: Uint8Array | Answer): void => {
      stop();
      done(result);
    };
    const end = (): void => finish(new Uint8Array(buffer.slice(0, length)));
    const take = (chunk: Buffer): void => {
      const needed = length + chunk.length;
      if (needed > bodyBytesMax) return finish(tooLarge);
      if (needed > buffer.byteLength) buffer = buffer.transfer(Math.min(bodyBytesMax, Math.max(needed, 2 * length)));
      new Uint8Array(buffer).set(chunk, length);
      length = needed;
      if (length > freeBytes) this.#count(finish, buffer.byteLength);
    };
    request.on('data', take).on('data', free).on('end', end).on('close', stop);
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

/** The garbage collector lets about 64 MiB of chunks pile up, which counts against the limit of a container. */
function free({ buffer, byteLength }: Buffer<ArrayBuffer>): void {
  // A chunk that is a part of a larger buffer shares it with others.
  if (byteLength === buffer.byteLength) buffer.transfer(0);
}

type Refuse = (refusal: Answer) => void;
