import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { Figures } from '../figures.ts';
import { type Bounds, type Line, medianLine } from '../lines.ts';
import { peerPackagesOf } from '../peers.ts';
import { type BenchSettings, defaultSettings } from '../settings.ts';
import type { Deployment } from '../subjects/deployment.ts';
import { holdfast } from '../subjects/holdfast.ts';
import type { Subject } from '../subjects/subject.ts';
import { zookeeper } from '../subjects/zookeeper.ts';
import { figureText } from '../text-table.ts';
import { warmUp } from '../warm-up.ts';
import { contended } from '../workloads/contended.ts';
import { pairs } from '../workloads/pairs.ts';
import type { Part, Run } from './part.ts';

/** The figures that are reported, with their goals relative to ZooKeeper. */
const goals: Readonly<Record<string, number>> = {
  'leader x 256: pairs/s': 15,
  'follower x 256: pairs/s': 15,
  '64 waiters: hand-offs/s': 3,
};

/** The workloads `pairs` and `contended` of the main benchmark, with embedded nodes. The subjects take turns. */
export const throughput: Part = async (run) => {
  const { rounds, windowMs, warmPairs } = run.sizes;
  const settings: BenchSettings = { ...defaultSettings, windowMs, warmMs: windowMs / 3, widths: [256], crowds: [64] };
  const { folder, say } = run;
  const figures = new Figures();
  const started = new Map<Subject, Deployment>();
  try {
    for (const subject of subjectsOf(run)) {
      say(`${subject.name}: warming up for throughput`);
      const deployment = await subject.start(await mkdtemp(join(folder, 'throughput-')));
      started.set({ ...subject, places: ['leader', 'follower'] }, deployment);
      await warmUp(deployment, warmPairs);
    }
    for (let round = 0; round < rounds; round += 1) {
      say(`throughput, round ${round + 1}`);
      for (const workload of [pairs, contended]) {
        for (const [subject, deployment] of round % 2 === 0 ? [...started] : [...started].reverse()) {
          await workload.run({ subject, deployment, settings, figures, round, folder, say });
        }
      }
    }
  } finally {
    await Promise.all([...started.values()].map((deployment) => deployment.close()));
  }
  run.report(
    ...linesOf(
      figures,
      [...started.keys()].map(({ name }) => name),
    ),
  );
};

const subjectsOf = ({ services, root, otherRoot }: Run): readonly Subject[] =>
  services.flatMap(({ name }) => {
    if (name === 'zookeeper') return [zookeeper(peerPackagesOf(root))];
    if (name === 'holdfast') return [holdfast(name, root)];
    return name === 'other' && otherRoot !== undefined ? [holdfast(name, otherRoot)] : [];
  });

const linesOf = (figures: Figures, names: readonly string[]): readonly Line[] =>
  figures.metrics.flatMap((metric) => {
    const title = `${metric.point}: ${metric.figure}`;
    const goal = goals[title];
    if (goal === undefined) return [];
    return names.map((name) => {
      const { values = [], median } = figures.of(name, metric) ?? {};
      if (name === 'holdfast' || !names.includes('holdfast')) return medianLine(`${name}, ${title}`, values);
      const bounds: Bounds = { ...(name === 'other' ? { goal: 1, required: 1 } : { goal }), better: 'higher' };
      const line = medianLine(`relative to ${name}, ${title}`, figures.ratios('holdfast', name, metric), bounds);
      return { ...line, detail: `against ${figureText(median)}` };
    });
  });
