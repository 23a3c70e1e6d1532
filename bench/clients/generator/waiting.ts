import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../../clock.ts';
import { ttlMs } from './messages.ts';

export const retryMs = 100;

/** Repeats `attempt` until it succeeds. After three session TTLs, it rejects with the last error. */
export async function retried<T>(attempt: () => Promise<T>): Promise<T> {
  const giveUpAt = nowMs() + 3 * ttlMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (nowMs() > giveUpAt) throw error;
      await pause(retryMs);
    }
  }
}

/** Calls `work` for each item, at most `width` at a time. */
export async function inParallel<T>(
  items: readonly T[],
  width: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const shared = items.values();
  const worker = async (): Promise<void> => {
    for (const item of shared) await work(item);
  };
  await Promise.all(Array.from({ length: width }, worker));
}
