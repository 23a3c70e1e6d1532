import type { TimeControl } from './time-control.ts';

/** The pause between two calls of an async condition, in milliseconds. Without one, its own requests could keep time still. */
const againMs = 10;

/** Advances time until the condition is true, or resolves to true. Resolves to false if it is not within `withinMs`. */
export async function awaitCondition(
  control: TimeControl,
  condition: () => boolean | PromiseLike<boolean>,
  withinMs: number,
): Promise<boolean> {
  const end = control.time.now + withinMs;
  const leftMs = (): number => Math.max(0, end - control.time.now);
  for (;;) {
    let answer: boolean | PromiseLike<boolean> = false;
    const isTrueOrPromise = (): boolean => {
      answer = condition();
      return Boolean(answer);
    };
    if (!(await control.until(isTrueOrPromise, leftMs()))) return false;
    if (!isPromiseLike(answer)) return true;
    if (!(await settles(control, answer, leftMs()))) return false;
    if (await answer) return true;
    const askedAt = control.time.now;
    if (askedAt >= end) return false;
    await control.advance(Math.min(againMs, leftMs()));
    // The time of a closed cluster stands still.
    if (control.time.now === askedAt) return false;
  }
}

function settles(control: TimeControl, promise: PromiseLike<unknown>, withinMs: number): Promise<boolean> {
  let isSettled = false;
  const settled = (): void => {
    isSettled = true;
  };
  promise.then(settled, settled);
  return control.until(() => isSettled, withinMs);
}

const isPromiseLike = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function';
