import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Answer } from '../../src/sidecar/answers.ts';
import { Bodies } from '../../src/sidecar/bodies.ts';

const largest = new Uint8Array(256 * 1_024);

function begin(bodies: Bodies, first: Uint8Array) {
  const call = { stream: new PassThrough(), results: [] as (Uint8Array | Answer)[] };
  bodies.read(call.stream, (result) => call.results.push(result));
  call.stream.write(first.slice());
  return call;
}

it('a body arrives whole, however it is cut', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 600, size: 'max' })), async (chunks) => {
      const { stream, results } = begin(new Bodies(), new Uint8Array());
      for (const chunk of chunks) stream.write(chunk.slice());
      stream.end();
      await nextTurn();
      expect(results).toEqual([new Uint8Array(Buffer.concat(chunks))]);
    }),
    { numRuns: 30 },
  );
});

it('beyond 16 MiB of unfinished bodies, the oldest is refused, but never one as small as that of a renewal', async () => {
  const bodies = new Bodies();
  const renewal = begin(bodies, Buffer.from('{'));
  const calls = Array.from({ length: 65 }, () => begin(bodies, largest));
  await nextTurn();

  for (const { stream } of [renewal, ...calls]) stream.end();
  await nextTurn();

  const [oldest, ...others] = calls.map(({ results }) => results);
  expect(oldest).toMatchObject([{ status: 503, body: { code: 'OVERLOADED', retryable: true } }]);
  expect(others.flat().filter((result) => result instanceof Uint8Array)).toHaveLength(64);
  expect(renewal.results).toEqual([new TextEncoder().encode('{')]);
});

it.each([
  ['is complete', (stream: PassThrough) => stream.end()],
  ['is too large', (stream: PassThrough) => stream.write('x')],
  ['has lost its caller', (stream: PassThrough) => stream.destroy()],
])('a body that %s leaves the budget', async (_, finish) => {
  const bodies = new Bodies();
  const slow = begin(bodies, largest);

  for (let call = 0; call < 65; call += 1) {
    const { stream } = begin(bodies, largest);
    await nextTurn();
    finish(stream);
    await nextTurn();
  }

  expect(slow.results).toEqual([]);
});
