import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import type { Answers, Commands } from './messages.ts';

const neverChanged = new Int32Array(new SharedArrayBuffer(4));

/** Blocks the event loop like a computation, but without a processor, so that the number of cores does not matter. */
function blockUntil(atMs: number): void {
  Atomics.wait(neverChanged, 0, 0, Math.max(0, atMs - nowMs()));
}

/** Blocks and pauses of equal length take turns. The ends of the window cut a block short. */
export async function blockHalf({ fromMs, untilMs, blockMs }: Commands['blockHalf']): Promise<Answers['blockHalf']> {
  const periodMs = 2 * blockMs;
  let blockedMs = 0;
  for (let dueAt = fromMs - Math.random() * periodMs; dueAt < untilMs; dueAt += periodMs) {
    const beginsAt = Math.max(dueAt, fromMs);
    const lengthMs = Math.min(dueAt + blockMs, untilMs) - beginsAt;
    if (lengthMs <= 0) continue;
    // The loop turns between two blocks, also if this one is late.
    await pause(Math.max(0, beginsAt - nowMs()));
    const startedAt = nowMs();
    blockUntil(startedAt + lengthMs);
    blockedMs += nowMs() - startedAt;
  }
  return { blockedMs };
}
