import { once } from 'node:events';
import { setFlagsFromString } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { expect, it, onTestFinished } from 'vitest';
import { measureMemory } from '../../bench/soak/process/heaps.ts';

/** The inspector creates a module for each evaluation that is given `require`. */
const countingModules = `
  const { parentPort } = require('node:worker_threads');
  parentPort.on('message', () => parentPort.postMessage(require('node:v8').queryObjects(require('node:module'))));`;

it('measuring the memory of a thread leaves no modules behind in it', async () => {
  setFlagsFromString('--expose-gc');
  const worker = new Worker(countingModules, { eval: true, execArgv: ['--no-warnings'] });
  onTestFinished(async () => void (await worker.terminate()));
  const countModules = async (): Promise<number> => {
    worker.postMessage('count');
    const [count] = await once(worker, 'message');
    return count;
  };
  const before = await countModules();

  const { threads } = await measureMemory();

  expect({ threads, modules: await countModules() }).toEqual({ threads: 2, modules: before });
});
