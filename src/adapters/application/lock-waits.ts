import { CancelledError, ShuttingDownError } from '../../errors.ts';
import { controllerFollowing } from '../../platform/index.ts';

/**
 * How long a call may wait for a lock while its application closes, in milliseconds. It is not 0, because work that is still
 * running must get locks that are free.
 */
export const closingWaitMs = 2_000;

/** How long work may keep its lock after the server has closed, in milliseconds. */
export const closingWorkMs = 10_000;

/** Keeps a promise in the set until it has settled. */
export function keptIn<T>(set: Set<Promise<unknown>>, running: Promise<T>): Promise<T> {
  set.add(running);
  return running.finally(() => set.delete(running));
}

/**
 * Resolves when the set is empty, or after `closingWorkMs`. A grace period would not do, because it refuses further locks
 * to work without an owner.
 */
export async function finishWork(work: ReadonlySet<Promise<unknown>>): Promise<void> {
  const late = Promise.withResolvers<'late'>();
  const timer = setTimeout(late.resolve, closingWorkMs, 'late');
  while (work.size > 0) if ((await Promise.race([Promise.allSettled(work), late.promise])) === 'late') break;
  clearTimeout(timer);
}

/** The calls of an application that wait for locks. A server closes only after its requests, so these waits must end. */
export class LockWaits {
  readonly #limitMs: number;
  /** For each call, the function that starts its time limit. */
  readonly #open = new Set<() => void>();
  isClosing = false;

  /** `limitMs`: how long a wait may go on after `close`, or after its start if that is later. */
  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  close(): void {
    if (this.isClosing) return;
    this.isClosing = true;
    for (const limit of this.#open) limit();
  }

  /** `wait` gets a signal that also aborts with `given`. If `close` ends the wait, this rejects with `SHUTTING_DOWN`. */
  async run<T>(given: AbortSignal | undefined, wait: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const [stop, forget] = controllerFollowing(given);
    let timer: NodeJS.Timeout | undefined;
    const limit = (): void => {
      if (this.#limitMs === 0) stop.abort(closing);
      else timer = setTimeout(() => stop.abort(closing), this.#limitMs);
    };
    if (this.isClosing) limit();
    else this.#open.add(limit);
    try {
      return await wait(stop.signal);
    } catch (error) {
      if (!(error instanceof CancelledError) || error.cause !== closing) throw error;
      throw new ShuttingDownError('the application is closing, and no longer waits for locks', {
        outcome: error.outcome,
      });
    } finally {
      this.#open.delete(limit);
      clearTimeout(timer);
      forget();
    }
  }
}

const closing = Symbol('the application is closing');
