import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import * as fc from 'fast-check';
import { isNativeAccelerationEnabled } from 'msgpackr';
import { expect, it, onTestFinished } from 'vitest';
import { anyText } from './any-text.ts';

async function startCodecs(isAccelerated: boolean): Promise<(given: unknown) => Promise<unknown>> {
  const env = { ...process.env, MSGPACKR_NATIVE_ACCELERATION_DISABLED: String(!isAccelerated) };
  const worker = new Worker(new URL('text-codecs/main.ts', import.meta.url), { env });
  onTestFinished(async () => void (await worker.terminate()));
  expect(await once(worker, 'message')).toEqual([isAccelerated]);
  return async (given) => {
    worker.postMessage(given);
    return (await once(worker, 'message'))[0];
  };
}

// The accelerator has no binary for some systems.
it.for([
  { from: false, to: false },
  { from: false, to: true },
  { from: true, to: false },
  { from: true, to: true },
])(
  'messages, entries and rows keep any text, with the accelerator at the writer: $from, and at the reader: $to',
  async ({ from, to }, { skip }) => {
    skip((from || to) && !isNativeAccelerationEnabled);
    const [encode, decode] = [await startCodecs(from), await startCodecs(to)];

    await fc.assert(
      fc.asyncProperty(fc.array(anyText, { maxLength: 8 }), async (texts) => {
        expect(await decode(await encode(texts))).toEqual({ message: texts, entry: texts, row: texts });
      }),
      { numRuns: 300 },
    );
  },
);
