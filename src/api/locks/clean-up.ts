import { type Clock, waitAtMost } from '../../platform/index.ts';

/**
 * How long a call whose result is known waits for the release of its lock, or for the withdrawal of its request, in
 * milliseconds. Its process may exit as soon as it has settled. In an outage, the clean-up goes on in the background.
 */
export const cleanUpMs = 1_000;

/** Resolves when the clean-up has settled, or after `limitMs` milliseconds. */
export function awaitCleanUp(cleanUp: Promise<unknown>, clock: Clock, limitMs: number = cleanUpMs): Promise<void> {
  return waitAtMost(clock, limitMs, (resolve) => {
    const end = (): void => resolve();
    cleanUp.then(end, end);
  });
}
