import { setTimeout as pause } from 'node:timers/promises';

/** What `performance.now` is behind the host's monotonic clock in this process. */
const offsetMs = Number(process.hrtime.bigint()) / 1e6 - performance.now();

/** Milliseconds of the host's monotonic clock, the same in all processes of one machine. */
export const nowMs = (): number => performance.now() + offsetMs;

export async function sleepUntil(atMs: number): Promise<void> {
  const leftMs = atMs - nowMs();
  if (leftMs > 0) await pause(leftMs);
}

/** The first answer of `check` that is neither undefined nor false; an error after `timeoutMs`. */
export async function until<T>(
  what: string,
  check: () => T | undefined | false | Promise<T | undefined | false>,
  timeoutMs = 30_000,
): Promise<T> {
  const giveUpAt = nowMs() + timeoutMs;
  for (;;) {
    const found = await check();
    if (found !== undefined && found !== false) return found;
    if (nowMs() > giveUpAt) throw new Error(`timed out after ${timeoutMs} ms waiting for ${what}`);
    await pause(5);
  }
}
