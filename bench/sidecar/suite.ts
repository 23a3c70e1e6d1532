import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { Holdfast, type HoldfastClient } from 'holdfast';
import { nowMs, until } from '../clock.ts';
import { count } from '../options.ts';
import { median } from '../statistics.ts';
import { HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import { attempt, chosenParts, type Part, type Run, reportFor, type Suite } from '../suite.ts';
import { orderIn } from '../turns.ts';
import { SidecarProcess } from './sidecar-process.ts';

interface Settings {
  readonly rounds: number;
  readonly waiters: number;
  readonly pairs: number;
}

interface Setup extends Settings {
  readonly run: Run;
  readonly client: HoldfastClient;
  readonly sidecar: SidecarProcess;
}

const parts: readonly (Part & { readonly measure: (setup: Setup) => Promise<void> })[] = [
  { name: 'pairs', about: 'the latency of a pair through the socket, and of a direct client', measure: comparePairs },
  { name: 'waiters', about: 'many callers that wait for one lock', measure: serveWaiters },
  { name: 'heap', about: "the sidecar's heap during many pairs", measure: watchHeap },
];

export const sidecarSuite: Suite<Settings> = {
  name: 'sidecar',
  about: 'what the sidecar costs its callers',
  parts,
  takesCompare: false,
  needsLinux: true,
  options: {
    rounds: count('rounds of the part pairs'),
    waiters: count('callers of the part waiters'),
    pairs: count('pairs of the part heap'),
  },
  defaults: { rounds: 9, waiters: 1_000, pairs: 200_000 },
  measure: async (run, settings) => {
    const folder = await mkdtemp(join(run.folder, 'cluster-'));
    const deployment = await HoldfastDeployment.start(run.root, folder);
    try {
      const { endpoints } = deployment;
      await using client = await Holdfast.connect({ endpoints });
      await using sidecar = await SidecarProcess.start(run.root, join(folder, 'sidecar.sock'), endpoints);
      for (const { name, measure } of chosenParts(run, parts)) {
        await attempt(run, name, () => measure({ ...settings, run, client, sidecar }));
      }
    } finally {
      await deployment.kill();
    }
  },
};

const warmUpPairs = 3_000;
const pairsPerRound = 500;

async function comparePairs({ run, client, sidecar, rounds }: Setup): Promise<void> {
  const subjects = [
    { subject: 'holdfast', pair: async (name: string) => await (await client.acquireLock(name)).release() },
    { subject: 'sidecar', pair: async (name: string) => await (await sidecar.acquire(name))() },
  ];
  const latencies = async (pair: (name: string) => Promise<unknown>, pairs: number): Promise<readonly number[]> => {
    const times: number[] = [];
    while (times.length < pairs) {
      const beganAt = nowMs();
      await pair(`pair/${times.length}`);
      times.push(nowMs() - beganAt);
    }
    return times;
  };
  for (const { pair } of subjects) await latencies(pair, warmUpPairs);
  for (let round = 0; round < rounds; round += 1) {
    for (const { subject, pair } of orderIn(subjects, round)) {
      const value = median(await latencies(pair, pairsPerRound));
      run.figures.add({ subject, part: 'pairs', point: 'one at a time', figure: 'p50', unit: 'ms', round, value });
    }
  }
}

async function serveWaiters({ run, client, sidecar, waiters }: Setup): Promise<void> {
  const report = reportFor(run, 'sidecar', 'waiters', `${waiters} callers`);
  const first = await client.acquireLock('popular');
  const served = Promise.all(Array.from({ length: waiters }, async () => await (await sidecar.acquire('popular'))()));
  const areQueued = async (): Promise<boolean> =>
    (await client.list({ prefix: 'popular' })).locks[0]?.waiting === waiters;
  await Promise.race([until('all callers to wait', areQueued), served]);
  report('heap while they wait', 'MiB', await sidecar.heapMiB());
  const beganAt = nowMs();
  await Promise.all([first.release(), served]);
  report('until all had the lock', 'ms', nowMs() - beganAt);
}

const callersAtOnce = 64;
const heapSamples = 5;

async function watchHeap({ run, sidecar, pairs }: Setup): Promise<void> {
  let begun = 0;
  for (let sample = 1; sample <= heapSamples; sample += 1) {
    const end = Math.round((pairs * sample) / heapSamples);
    const call = async (): Promise<void> => {
      while (begun < end) await (await sidecar.acquire(`heap/${begun++}`))();
    };
    await Promise.all(Array.from({ length: callersAtOnce }, call));
    reportFor(run, 'sidecar', 'heap', `after ${end} pairs`)('heap', 'MiB', await sidecar.heapMiB());
  }
}
