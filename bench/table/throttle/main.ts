import { nowMs, sleepUntil } from '../../clock.ts';
import { answerCommands, endWithParent } from '../../processes/answer-commands.ts';
import { freezeUntil } from '../../processes/freeze.ts';
import type { ThrottleSettings } from './messages.ts';

// Lets processes run in turns. It is a process of its own, because each of its pauses keeps the others frozen for that long.

const periodMs = 100;

endWithParent();
const { pids, runMs }: ThrottleSettings = JSON.parse(process.argv[2] ?? '{}');

async function throttle(pid: number, firstMs: number): Promise<never> {
  for (let atMs = firstMs; ; atMs += periodMs) {
    await freezeUntil([pid], atMs);
    await sleepUntil(atMs + runMs);
  }
}

const fromMs = nowMs();
for (const [at, pid] of pids.entries()) void throttle(pid, fromMs + (at * periodMs) / pids.length);
answerCommands({});
