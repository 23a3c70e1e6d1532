import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

/**
 * How long a test polls for a condition. It only ends a wait that is in vain, so it is far above what a busy machine
 * needs, but below the limit of a test, whose error would not name the condition.
 */
export const pollMsMax = 120_000;

/**
 * Waits until `check` answers something, and returns it. Fails after `withinMs` with `what` was awaited. For what
 * announces itself to nobody, such as the end of a process that is not our child.
 */
export async function until<T>(
  what: string,
  check: () => T | undefined | false | Promise<T | undefined | false>,
  withinMs = pollMsMax,
): Promise<T> {
  const giveUpAt = performance.now() + withinMs;
  for (;;) {
    const from = performance.now();
    const found = await check();
    if (found !== undefined && found !== false) return found;
    if (performance.now() > giveUpAt) throw new Error(`timed out after ${withinMs} ms waiting for: ${what}`);
    // A check that connects or starts a process would take the processors from what it waits for.
    await pause(Math.min(200, 40 + 5 * (performance.now() - from)));
  }
}

/** Resolves with undefined if the promise takes longer than `ms`. */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), ms);
  });
  const first = await Promise.race([promise, late]);
  clearTimeout(timer);
  return first;
}

/** A process that ended counts as dead before its parent has waited for it. */
export function isAlive(pid: number): boolean {
  try {
    if (process.platform === 'win32') return process.kill(pid, 0);
    if (process.platform !== 'linux') return !execFileSync('ps', ['-o', 'state=', '-p', String(pid)]).includes('Z');
    return !'ZX'.includes(stateOf(pid));
  } catch {
    return false;
  }
}

/** The state of a process on Linux, for example `T` for stopped, and `X` if it is gone. */
export function stateOf(pid: number): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.charAt(stat.lastIndexOf(')') + 2);
  } catch {
    return 'X';
  }
}

/** Milliseconds of the clock that all processes of this host share. */
export const monotonicNow = (): number => Number(process.hrtime.bigint()) / 1e6;
