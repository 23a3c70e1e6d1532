import { cpus } from 'node:os';
import type { Metric } from '../figures.ts';
import { jainIndex } from '../statistics.ts';
import { type Load, runLoad } from './load.ts';
import { note, type Round, type Workload } from './round.ts';

/** One lock, wanted by many in three processes at once. */
export const contended: Workload = {
  name: 'contended',
  about: 'one lock, with waiters spread over three processes: hand-offs, fairness, longest wait',
  run: async (round) => {
    for (const waiters of round.settings.crowds) await measure(round, waiters, 'contended');
  },
};

/** Other services run the same load as in `contended`. */
export const handOff: Workload = {
  name: 'hand-off',
  about: 'like contended, but the waiters of one process hand the lock to each other',
  run: async (round) => {
    for (const waiters of round.settings.crowds) await measure(round, waiters, 'hand-off');
  },
};

type Contention = 'contended' | 'hand-off';

/** `waiters` for one lock, spread over three processes. */
export function contendedLoad({ deployment: { three } }: Round, waiters: number, workload: Contention): Load {
  const workers = new Map(three.map((generator, at) => [generator, share(waiters, three.length, at)]));
  return { workers, naming: 'shared', name: `bench/${workload}`, isLocal: workload === 'hand-off' };
}

async function measure(round: Round, waiters: number, workload: Contention): Promise<void> {
  const { reports, seconds, cost } = await runLoad(round, contendedLoad(round, waiters, workload));
  const grants = reports.flatMap((report) => report.grants);
  const metric = (figure: string, unit: string): Metric => ({
    part: workload,
    point: `${waiters} waiters${workload === 'hand-off' ? ', local hand-off' : ''}`,
    figure,
    unit,
  });
  const handOffs = grants.reduce((sum, count) => sum + count, 0);
  note(round, metric('hand-offs/s', ''), handOffs / seconds);
  note(round, metric('Jain index', ''), jainIndex(grants));
  note(round, metric('longest wait', 'ms'), Math.max(...reports.map((report) => report.longestWaitMs)));
  const { cpuUs, machineUs, stealUs } = cost;
  if (cpuUs === undefined || machineUs === undefined || stealUs === undefined) return;
  const percentOfMachine = (us: number): number => us / 1e4 / seconds / cpus().length;
  note(round, metric('CPU/hand-off', 'us'), cpuUs / handOffs);
  note(round, metric('other programs', '%'), percentOfMachine(Math.max(0, machineUs - cpuUs)));
  note(round, metric('steal time', '%'), percentOfMachine(stealUs));
}

/** The part of `whole` that the one at `at` of `parts` gets; no two differ by more than one. */
export const share = (whole: number, parts: number, at: number): number =>
  Math.floor(whole / parts) + (at < whole % parts ? 1 : 0);
