import { count, someOf, toggle } from '../options.ts';
import { attempt, reportFor, type Suite } from '../suite.ts';
import { Stage } from './stage.ts';
import { TableSteps } from './steps.ts';

const percents = { full: 100, tenth: 10, empty: 0 } as const;

type Size = keyof typeof percents;

const sizes: readonly Size[] = ['full', 'tenth', 'empty'];

interface Settings {
  readonly sizes: readonly Size[];
  readonly rounds: number;
  readonly rate: number;
  readonly kills: number;
  readonly thread: boolean;
}

export const tableSuite: Suite<Settings> = {
  name: 'table',
  about: 'memory and failover of a cluster with a large table',
  parts: [],
  takesCompare: true,
  needsLinux: true,
  options: {
    sizes: someOf(sizes, 'the tables'),
    rounds: count('runs of each size, each with a new cluster'),
    rate: count('calls a second of all replicas'),
    kills: count('killed leaders in each run'),
    thread: toggle('nodes have a thread; their heaps are not measured then'),
  },
  defaults: { sizes, rounds: 1, rate: 100, kills: 3, thread: false },
  measure: async (run, settings) => {
    const roots = { holdfast: run.root, ...(run.otherRoot === undefined ? {} : { other: run.otherRoot }) };
    for (const size of Array.from({ length: settings.rounds }, () => settings.sizes).flat()) {
      for (const [subject, root] of Object.entries(roots)) {
        const given = { ...settings, root, folder: run.folder, report: reportFor(run, subject, 'table', size) };
        await attempt(run, `${subject}, ${size}`, () => Stage.with(given, (stage) => measure(stage, size, settings)));
      }
    }
  },
};

async function measure(stage: Stage, size: Size, { kills }: Settings): Promise<void> {
  const steps = new TableSteps(stage, await stage.connect(), percents[size]);
  await steps.fill();
  await steps.killLeaders(kills);
}
