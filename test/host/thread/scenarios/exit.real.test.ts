import { connect } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import { freeAddress } from '../../../support/ports.ts';
import { Subprocess } from '../../../support/subprocess.ts';
import { freshDirectory, programOf } from '../threads.ts';

const faults = new URL('../faults.mjs', import.meta.url).href;

/** Opens a node whose thread fails on request, and goes on when its input ends. */
const opening = `
  import { once } from 'node:events';
  import { syncBuiltinESMExports } from 'node:module';
  import threads from 'node:worker_threads';
  threads.Worker = class extends threads.Worker {
    constructor(file, options) { super(file, { ...options, execArgv: ['--import', ${JSON.stringify(faults)}] }); }
  };
  syncBuiltinESMExports();
  let atExit;
  process.on('exit', (code) => atExit?.(code));
  const [[worker], node] = await Promise.all([once(process, 'worker'), Holdfast.open(given)]);
  console.log('open');
  await once(process.stdin.resume(), 'end');`;

/** Opens one stream after another, until the connection ends. Resolves when the node has refused the first. */
function openStreams(address: string): Promise<void> {
  const session = connect(`http://${address}`).on('error', () => undefined);
  onTestFinished(() => session.destroy());
  return new Promise((resolve) => {
    const next = (): void => {
      if (session.closed || session.destroyed) return;
      const stream = session.request({ ':method': 'POST' }).on('error', () => undefined);
      stream.once('close', resolve).once('close', next).resume().end('bytes');
    };
    next();
  });
}

it.each([
  ['its thread runs', ''],
  ['an earlier listener exits again', 'atExit = (code) => process.exit(code);'],
  ['it has terminated its thread', 'await worker.terminate();'],
  ['its thread has thrown', "new BroadcastChannel('faults').postMessage(['throw']); await node.whenFailed();"],
])('while streams arrive, a process ends with its own exit code if %s', async (_when, code) => {
  const given = { dataDir: await freshDirectory(), listen: await freeAddress(), thread: true };
  const subprocess = new Subprocess(programOf(`${opening} ${code} process.exit(3);`, given));
  onTestFinished(() => subprocess.signal('SIGKILL'));
  await subprocess.nextLine();
  await Promise.all(Array.from({ length: 40 }, () => openStreams(given.listen)));

  subprocess.child.stdin?.end();

  const ending = await subprocess.end();
  expect(ending, subprocess.stderr).toBe(3);
});
