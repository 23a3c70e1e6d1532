import { whenAborted } from './abort-signals.ts';
import type { Clock, Timer } from './clock.ts';

// Like all timers of a `Clock`, these waits do not keep the process running.

/** Resolves after `ms` milliseconds. Rejects with the reason of `signal` as soon as that has aborted. */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) return reject(signal.reason);
    const timer = clock.after(ms, () => {
      forget?.();
      resolve();
    });
    const abort = (): void => {
      timer.cancel();
      reject(signal?.reason);
    };
    const forget = signal && whenAborted(signal, abort);
  });
}

/**
 * Like `new Promise(start)`, but resolves with undefined after `limitMs` milliseconds at the latest. The timer is cancelled
 * if `start` settles the promise before.
 */
export function waitAtMost<T = void>(
  clock: Clock,
  limitMs: number,
  start: (resolve: (value: T) => void, reject: (error: unknown) => void) => void,
): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = clock.after(limitMs, () => resolve(undefined));
    start(
      (value) => {
        timer.cancel();
        resolve(value);
      },
      (error) => {
        timer.cancel();
        reject(error);
      },
    );
  });
}

/** Settles like `work`, or resolves with undefined if that takes more than `limitMs` milliseconds. The work goes on. */
export const raceClock = <T>(clock: Clock, limitMs: number, work: Promise<T>): Promise<T | undefined> =>
  waitAtMost<T>(clock, limitMs, (resolve, reject) => void work.then(resolve, reject));

/** Runs `work` after each pause of `pauseMs`, until the result is cancelled. `work` must not reject. */
export function repeat(clock: Clock, pauseMs: number, work: () => Promise<void>): Timer {
  let isCancelled = false;
  const run = async (): Promise<void> => {
    await work();
    if (!isCancelled) timer = clock.after(pauseMs, () => void run());
  };
  let timer = clock.after(pauseMs, () => void run());
  const cancel = (): void => {
    isCancelled = true;
    timer.cancel();
  };
  return { cancel };
}
