/** The standard streams of `serve` and `sidecar`, which must neither stall nor stay alive because nobody reads them. */

import { setTimeout as pause } from 'node:timers/promises';
import { BackgroundWriter } from './background-writer.ts';

const writers: BackgroundWriter[] = [];

/** A single write that takes this long is blocked in the system. */
const writeMsMax = 1_000;

/** Returns a writer that `endBackgroundOutput` waits for. */
export function writeInBackground(descriptor: 1 | 2): BackgroundWriter {
  const writer = new BackgroundWriter(descriptor);
  writers.push(writer);
  return writer;
}

/** Takes over all writes to standard error, which include the warnings of Node.js. */
export function writeErrorsInBackground(): void {
  const writer = writeInBackground(2);
  process.stderr.write = (text: string | Uint8Array, ...rest: readonly unknown[]): boolean => {
    writer.write(text);
    const written = rest.at(-1);
    if (typeof written === 'function') process.nextTick(written);
    return true;
  };
}

/**
 * Gives the readers `limitMs` for what is left, and drops the rest. If a write is blocked in the system, this kills the
 * process, because `process.exit` would wait for the thread of that write.
 */
export async function endBackgroundOutput(limitMs: number): Promise<void> {
  await isIdleWithin(limitMs);
  for (const writer of writers) writer.stop();
  if (!(await isIdleWithin(writeMsMax))) process.kill(process.pid, 'SIGKILL');
}

const isIdleWithin = (ms: number): Promise<boolean> =>
  Promise.race([Promise.all(writers.map((writer) => writer.idle())).then(() => true), pause(ms, false)]);
