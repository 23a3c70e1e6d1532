import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { sum } from '../statistics.ts';
import { cpuUsByThread } from './cost.ts';

const lookMs = 30;

/** Of one processor. Idle servers use less than half of this. */
const quietShare = 0.2;

const waitMsMax = 1_000;

/**
 * Waits until the processes have done what a load left to do, such as a checkpoint or a garbage collection, but for a
 * second at most. Only Linux tells.
 */
export async function untilQuiet(pids: readonly number[]): Promise<void> {
  const giveUpAt = nowMs() + waitMsMax;
  while (nowMs() < giveUpAt) {
    const [before, fromMs] = [cpuUsByThread(pids), nowMs()];
    await pause(lookMs);
    const usedUs = sum([...cpuUsByThread(pids)].map(([thread, us]) => us - (before.get(thread) ?? 0)));
    if (usedUs / 1_000 < quietShare * (nowMs() - fromMs)) return;
  }
}
