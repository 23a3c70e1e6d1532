import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { type Line, medianLine } from '../lines.ts';
import { residentMiBOf } from '../processes/cost.ts';
import { freePorts } from '../processes/free-ports.ts';
import { LoadProcess } from '../processes/load-process.ts';
import { median } from '../statistics.ts';
import { figureText } from '../text-table.ts';
import type { Part, Run } from './part.ts';

/** Time for the work that follows a start, such as compiling in the background. */
const settleMs = 500;

interface Start {
  /** From the start of the process until `open` has resolved. */
  readonly ms: number;
  /** Resident memory after the first pair. */
  readonly MiB: number;
}

/** New processes with a new cluster of one node that listens, with and without a thread in turn. */
export const start: Part = async (run) => {
  run.say('start');
  // The first process reads the files of the package from disk.
  await startOnce(run, true);
  const starts: { readonly on: Start; readonly off: Start }[] = [];
  while (starts.length < run.sizes.starts) {
    starts.push({ off: await startOnce(run, false), on: await startOnce(run, true) });
  }
  const lineOf = (figure: string, unit: keyof Start, goal: number): Line => {
    const textOf = (side: 'on' | 'off'): string => figureText(median(starts.map((each) => each[side][unit])));
    const differences = starts.map(({ on, off }) => on[unit] - off[unit]);
    const detail = `${textOf('on')} against ${textOf('off')} ${unit}`;
    return { ...medianLine(`${figure} [${unit}]`, differences, { goal }), detail };
  };
  return [lineOf('additional memory', 'MiB', 25), lineOf('additional start-up time', 'ms', 100)];
};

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
