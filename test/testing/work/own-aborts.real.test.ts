// Whole programs in which work throws, and nothing listens to what its signal aborts.

import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { runToEnd } from '../../support/subprocess.ts';

const head = `
  import { spawn } from 'node:child_process';
  import { once } from 'node:events';
  import { createReadStream } from 'node:fs';
  import { createInterface } from 'node:readline';
  import { addAbortSignal, PassThrough } from 'node:stream';
  import { setImmediate } from 'node:timers/promises';
  import { createTestCluster } from 'holdfast/testing';

  const node = (await createTestCluster({ nodes: 1 })).node('a');
  const readLines = (signal) => createInterface({ input: addAbortSignal(signal, new PassThrough()) });
  const failAfter = (work) =>
    node.createLock('x').use(async ({ signal }) => {
      await work(signal);
      throw new Error('a bad row');
    }).catch(({ message }) => console.log(message));
  const warned = (failure) => Promise.all([failure, once(process, 'warning')]);
`;

const cwd = fileURLToPath(new URL('../../..', import.meta.url));

const run = (program: string) =>
  runToEnd(['--input-type=module', '-e', `${head}${program}; await node.close();`], { cwd });

it('readline and a child process give one warning each, and the handlers of the program are called', async () => {
  const { code, stdout, stderr } = await run(`
    await warned(failAfter(async (signal) => {
      for await (const _line of createInterface({ input: createReadStream(process.execPath, { signal }) })) break;
    }));
    process.once('uncaughtException', ({ code }) => console.log(code));
    await warned(failAfter((signal) => spawn(process.execPath, ['-e', 'process.stdin.resume()'], { signal })));
    console.log(process.listenerCount('uncaughtException'))`);

  expect([code, stdout.split('\n').sort()], stderr).toEqual([0, ['', '0', 'ABORT_ERR', 'a bad row', 'a bad row']]);
  expect(stderr.match(/HoldfastWarning/g)).toHaveLength(2);
});

it.each([
  ['an unrelated exception', `process.nextTick(() => { throw new Error('a bug'); })`, 'a bug'],
  [
    'an awaited promise that was aborted',
    'let kept; await failAfter((signal) => (kept = signal)); await setImmediate(0, { signal: kept })',
    'ABORT_ERR',
  ],
  [
    'a stream that a loss aborts',
    `readLines((await node.acquireLock('y')).signal); await node.forceRelease('y', { actor: 'ann', reason: '' })`,
    'LOCK_LOST',
  ],
])('%s still ends the process after such an abort', async (_what, program, text) => {
  const { code, stderr } = await run(`await warned(failAfter(readLines));\nconsole.error('lives');\n${program}`);

  expect([code, stderr.split('lives')[1]]).toEqual([1, expect.stringContaining(text)]);
});

it('a handler of the program can exit', async () => {
  const { code } = await run(`process.on('uncaughtException', () => process.exit(9)); await failAfter(readLines)`);

  expect(code).toBe(9);
});
