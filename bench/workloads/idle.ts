import { setTimeout as pause } from 'node:timers/promises';
import type { Metric } from '../figures.ts';
import { costBetween, costOf } from '../processes/cost.ts';
import { note, type Round, type Workload } from './round.ts';

/** Processor time is counted in steps of 10 ms: long enough that a step is little. */
const windowsIdle = 3;

/** A cluster that nobody asks for anything. */
export const idle: Workload = {
  name: 'idle',
  about: 'processor time and log growth of a cluster with three sessions that nobody uses',
  run: async (round) => {
    const { deployment, settings, subject, folder } = round;
    if (subject.startWith === undefined) return;
    const pids = deployment.three.map(({ pid }) => pid);
    const seconds = (settings.windowMs * windowsIdle) / 1_000;
    const logBefore = await committed(round);
    const starts = pids.map((pid) => ({ pid, before: costOf([pid], folder) }));
    await pause(seconds * 1_000);
    const used = starts.map(({ pid, before }) => costBetween(before, costOf([pid], folder)).cpuUs ?? Number.NaN);
    const percents = used.map((cpuUs) => cpuUs / 1e4 / seconds);
    const metric = (figure: string, unit: string): Metric => ({
      workload: 'idle',
      point: 'nobody asks',
      figure,
      unit,
      better: 'lower',
    });
    note(round, metric('of a core, mean of the nodes', '%'), percents.reduce((sum, each) => sum + each) / pids.length);
    note(round, metric('of a core, busiest node', '%'), Math.max(...percents));
    note(round, metric('log growth', 'entries/s'), ((await committed(round)) - logBefore) / seconds);
  },
};

const committed = async ({ deployment }: Round): Promise<number> => {
  const leader = await deployment.at('leader');
  return (await leader.ask('status', {})).commitIndex ?? 0;
};
