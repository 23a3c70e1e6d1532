import { clearTimeout, setTimeout } from 'node:timers';

/** Calls `fire` once after `ms`, unless it is cancelled. */
export type After = (ms: number, fire: () => void) => { cancel(): void };

/** The timers of this process. They do not keep it alive. */
export const afterByTimer: After = (ms, fire) => {
  const timer = setTimeout(fire, ms);
  timer.unref();
  return { cancel: () => clearTimeout(timer) };
};
