import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../test/support/ports.ts';
import { nowMs } from '../clock.ts';
import { count } from '../options.ts';
import { residentMiBOf } from '../processes/cost.ts';
import { LoadProcess } from '../processes/load-process.ts';
import { type Run, reportFor, type Suite } from '../suite.ts';

/** Time for the work that follows a start, such as compiling in the background. */
const settleMs = 500;

interface Start {
  /** From the start of the process until `open` has resolved. */
  readonly ms: number;
  /** Resident memory after the first pair. */
  readonly MiB: number;
}

interface Settings {
  readonly rounds: number;
}

/** New processes with a new cluster of one node that listens, with and without a thread in turn. */
export const threadSuite: Suite<Settings> = {
  name: 'thread',
  about: 'the time until a single node is open, and its memory, with and without a thread',
  parts: [],
  takesCompare: false,
  needsLinux: true,
  options: { rounds: count('processes with a thread, and as many without') },
  defaults: { rounds: 7 },
  measure,
};

async function measure(run: Run, { rounds }: Settings): Promise<void> {
  // The first process reads the files of the package from disk.
  await startOnce(run, true);
  const starts: { readonly on: Start; readonly off: Start }[] = [];
  while (starts.length < rounds) {
    starts.push({ off: await startOnce(run, false), on: await startOnce(run, true) });
  }
  for (const side of ['on', 'off'] as const) {
    const report = reportFor(run, side === 'on' ? 'holdfast-thread' : 'holdfast', 'start', 'one new node');
    report('time until it is open', 'ms', ...starts.map((each) => each[side].ms));
    report('resident memory', 'MiB', ...starts.map((each) => each[side].MiB));
  }
}

async function startOnce({ root, folder }: Run, thread: boolean): Promise<Start> {
  const [port] = await freePorts(1);
  const dataDir = await mkdtemp(join(folder, 'start-'));
  const members = { a: `127.0.0.1:${port}` };
  const startedAt = nowMs();
  const node = new LoadProcess('a', {
    kind: 'holdfast-node',
    root,
    nodeId: 'a',
    members,
    dataDir,
    options: { thread },
  });
  try {
    const ms = (await node.ready()) - startedAt;
    await node.ask('warm', { pairs: 1, workers: 1, name: 'bench/first' });
    await pause(settleMs);
    return { ms, MiB: residentMiBOf(node.pid) };
  } finally {
    await node.kill();
  }
}
