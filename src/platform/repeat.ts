import type { Clock, Timer } from './clock.ts';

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
