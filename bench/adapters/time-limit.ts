import type { Held } from '../load-generator/lock-client.ts';

/** Throws if the caller has given up. An acquire calls it before a step that it can still leave out. */
export type ThrowIfLate = () => void;

/** One error serves all calls, so that stack traces cost the other services nothing. */
const timedOut: Error = Object.assign(new Error('the lock was not granted in time'), { code: 'TIMEOUT' });

/** A time limit for a client that cannot withdraw what it has sent. A grant that comes too late is released at once. */
export function withinLimit(timeoutMs: number, acquire: (throwIfLate: ThrowIfLate) => Promise<Held>): Promise<Held> {
  return new Promise((resolve, reject) => {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      reject(timedOut);
    }, timeoutMs);
    const throwIfLate = (): void => {
      if (isLate) throw timedOut;
    };
    acquire(throwIfLate)
      .finally(() => clearTimeout(timer))
      .then((held) => (isLate ? held.release() : resolve(held)))
      .catch(reject);
  });
}
