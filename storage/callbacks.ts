import { setImmediate } from 'node:timers';
import type { Callback } from './store.ts';
import { toStorageError } from './translate-error.ts';

/**
 * Calls `done` with the result of `work`. If `done` itself throws, the error is deliberately left unhandled, because it
 * is a bug of the caller.
 */
export function toCallback<T>(work: Promise<T>, path: string, done: Callback<T>): void {
  void work.then(
    (value) => done({ ok: true, value }),
    (error: unknown) => done({ ok: false, error: toStorageError(error, path) }),
  );
}

/** Runs all `closings` in order, even if some fail. Rejects with the first error. */
export async function closeAll(closings: readonly (() => Promise<void> | undefined)[]): Promise<void> {
  const errors: unknown[] = [];
  for (const close of closings) {
    try {
      await close();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

/** Lets other events run between the steps of long work. */
export const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
