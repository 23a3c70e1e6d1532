import { outsideCallers } from './async-context.ts';
import { unpatchedTimers } from './unpatched-timers.ts';

const dayMs = 24 * 60 * 60 * 1_000;

/**
 * Keeps the process running until the returned function is called. All timers of nodes and clients are unreferenced, so
 * without this, Node would exit while an otherwise idle process awaits a lock.
 */
export const keepProcessAlive = (): (() => void) => {
  const interval = outsideCallers(() => unpatchedTimers.setInterval(() => undefined, dayMs));
  return () => unpatchedTimers.clearInterval(interval);
};
