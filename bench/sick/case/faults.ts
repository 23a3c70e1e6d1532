import { spawn } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { until } from '../../clock.ts';
import { CpuGroup } from '../cpu-group.ts';
import type { CaseSettings, FaultName } from '../settings.ts';
import { delayPackets, dropPackets, execute, ports } from './network.ts';
import type { NodeProcess } from './nodes.ts';

/** Counts something that shows that a fault acts. */
export interface Effect {
  readonly unit: string;
  readonly count: () => number | Promise<number>;
}

/** Begins a lasting fault, either of `sick` or of `all`. */
type Fault = (sick: NodeProcess, settings: CaseSettings, all: readonly NodeProcess[]) => Promise<Effect | undefined>;

const atRandom = 'numgen random mod 100 < 30';
const toListener = `tcp dport { ${ports.join(', ')} }`;
const fromListener = `tcp sport { ${ports.join(', ')} }`;

/** Half of the default reserve. */
const lowDiskBytes = 32 * 2 ** 20;

export const faults: Readonly<Record<FaultName, Fault>> = {
  'low-disk': async (sick) => {
    const count = lineCounter(sick, /disk is almost full/);
    const { blocks, bfree, bsize } = statfsSync(sick.folder);
    await execute('mount', '-o', `remount,size=${(blocks - bfree) * bsize + lowDiskBytes}`, sick.folder);
    return { unit: 'warnings', count };
  },
  'slow-disk': async (sick, { diskMs }) => slowDisks([sick], diskMs),
  'hanging-disk': async ({ disk }) => {
    disk?.hangSyncs();
    return { unit: 'hanging syncs', count: () => disk?.diskHits ?? 0 };
  },
  throttled: async ({ pid }, { group }) => throttle(group, [pid], 1),
  loss: dropping(atRandom, atRandom),
  delay: async ({ id }, { delayMs, folder }) => ({
    unit: 'delayed packets',
    count: await delayPackets(id, delayMs, folder),
  }),
  'no-outgoing': dropping(toListener, fromListener),
  'no-incoming': dropping(fromListener, toListener),
  'crash-loop': async (sick) => crashLoop(sick),
  'full-pool': async (sick) => {
    process.kill(sick.pid, 'SIGUSR2');
    return { unit: 's of a full pool', count: lineCounter(sick, /still waits for the pool/) };
  },
  'slow-disks': async (_, { diskMs }, all) => slowDisks(all, diskMs),
  saturated: async (_, { group, quota, loops: loopCount }, all) => {
    const loops = Array.from({ length: loopCount }, () => spawn('sh', ['-c', 'read go; while :; do :; done']));
    const effect = throttle(
      group,
      [...all, ...loops].flatMap(({ pid }) => pid ?? []),
      quota,
    );
    for (const { stdin } of loops) stdin.end();
    return effect;
  },
  none: async () => undefined,
};

function dropping(sent: string, received: string): Fault {
  return async ({ id }) => ({ unit: 'dropped packets', count: await dropPackets(id, sent, received) });
}

function slowDisks(nodes: readonly NodeProcess[], diskMs: number): Effect {
  for (const { disk } of nodes) disk?.slowSyncs(diskMs);
  return { unit: 'slow syncs', count: () => Math.min(...nodes.map(({ disk }) => disk?.diskHits ?? 0)) };
}

function throttle(name: string, pids: readonly number[], percent: number): Effect {
  const group = new CpuGroup(name);
  group.confine(pids, percent);
  return { unit: 'throttled periods', count: () => group.throttledPeriods };
}

function crashLoop(node: NodeProcess): Effect {
  let returns = 0;
  const loop = async (): Promise<never> => {
    for (;;) {
      await node.kill();
      await pause(1_000);
      const before = node.joins;
      node.start();
      await until(`${node.id} to return`, () => node.joins > before, Number.POSITIVE_INFINITY);
      returns += 1;
      await pause(2_000);
    }
  };
  void loop();
  return { unit: 'returns', count: () => returns };
}

function lineCounter(node: NodeProcess, pattern: RegExp): () => number {
  let count = 0;
  node.on('line', (line) => {
    if (pattern.test(line)) count += 1;
  });
  return () => count;
}
