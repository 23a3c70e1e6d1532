import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { nowMs } from '../clock.ts';
import type { AlternationReport, Commands } from '../load-generator/messages.ts';
import type { LoadProcess } from '../processes/load-process.ts';
import type { Deployment } from '../subjects/deployment.ts';
import type { Subject } from '../subjects/subject.ts';
import { figureText, textTable } from '../text-table.ts';
import { warmUp } from '../warm-up.ts';
import { share } from '../workloads/contended.ts';
import type { LoadSettings } from '../workloads/settings.ts';
import { cpuPerPair, grantsPerSlot, pairMedian, pairP99, ratioOf, type SlotFigure } from './ratio.ts';
import { type SlotReport, shortSlotMs } from './slots.ts';

/** What to alternate, and under which load. */
export interface Alternation {
  /** One cluster, in which the change is turned on and off, or two, which get the load in turn. */
  readonly subjects: readonly [Subject] | readonly [on: Subject, off: Subject];
  readonly settings: LoadSettings;
  /** `pairs`, `contended` or both. */
  readonly loads: readonly string[];
  readonly folder: string;
  readonly say: (line: string) => void;
}

/** A cluster, and the slots in which it gets the load. */
export interface Side {
  readonly deployment: Deployment;
  readonly serves: Commands['alternate']['serves'];
}

/** The load of one measurement. */
export interface AlternatingLoad {
  readonly name: string;
  readonly naming: Commands['load']['naming'];
  readonly workersOf: (deployment: Deployment) => Promise<ReadonlyMap<LoadProcess, number>>;
  readonly slotMs?: number;
}

interface Point extends AlternatingLoad {
  readonly figures: Readonly<Record<string, SlotFigure>>;
}

/** Measures each point for one window, and returns a table of ratios. */
export async function alternate(alternation: Alternation): Promise<string> {
  const { subjects, settings, folder, say } = alternation;
  const sides: Side[] = [];
  const rows: string[][] = [];
  try {
    for (const [at, subject] of subjects.entries()) {
      say(`starting and warming up ${subject.name}`);
      const place = join(folder, subject.name);
      await mkdir(place, { recursive: true });
      const deployment = await subject.start(place);
      sides.push({ deployment, serves: subjects.length === 1 ? 'both' : at === 0 ? 'on' : 'off' });
      await warmUp(deployment, settings.warmPairs);
    }
    for (const point of pointsOf(alternation)) {
      say(`measuring ${point.name}`);
      const slots = await measureSlots(point, sides, settings);
      for (const [name, figure] of Object.entries(point.figures))
        rows.push(row(`${point.name}: ${name}`, slots, figure));
    }
  } finally {
    for (const { deployment } of sides) await deployment.close();
  }
  return textTable([subjects.map(({ name }) => name).join(' / '), 'on', 'off', 'on / off', 'standard error'], rows);
}

function row(name: string, slots: readonly SlotReport[], figure: SlotFigure): string[] {
  const { on, off, ratio, standardError } = ratioOf(slots, figure);
  return [name, figureText(on), figureText(off), ratio.toFixed(3), standardError.toFixed(3)];
}

function pointsOf({ loads, settings }: Alternation): readonly Point[] {
  const pairs = settings.widths.flatMap((width) =>
    settings.places.map((place) => ({
      name: `${place} x ${width}`,
      naming: 'distinct' as const,
      workersOf: async (deployment: Deployment) => new Map([[await deployment.at(place), width]]),
      figures: {
        'pair p50 [ms]': pairMedian,
        'pair p99 [ms]': pairP99,
        'pairs in 100 ms': grantsPerSlot,
        'CPU/pair [us]': cpuPerPair,
      },
    })),
  );
  const contended = settings.crowds.map((waiters) => ({
    name: `${waiters} waiters`,
    naming: 'shared' as const,
    workersOf: async ({ three }: Deployment) =>
      new Map(three.map((each, at) => [each, share(waiters, three.length, at)])),
    figures: { 'hand-offs in 100 ms': grantsPerSlot, 'CPU/hand-off [us]': cpuPerPair },
  }));
  return [...(loads.includes('pairs') ? pairs : []), ...(loads.includes('contended') ? contended : [])];
}

/** Runs the load for one window. Returns the slots of all processes, and rejects if a request has failed. */
export async function measureSlots(
  { workersOf, naming, name, slotMs = shortSlotMs }: AlternatingLoad,
  sides: readonly Side[],
  { warmMs, windowMs }: Pick<LoadSettings, 'warmMs' | 'windowMs'>,
): Promise<readonly SlotReport[]> {
  const loads = await Promise.all(sides.map(async (side) => ({ ...side, workers: await workersOf(side.deployment) })));
  const fromMs = nowMs() + warmMs;
  const window = { fromMs, untilMs: fromMs + windowMs, naming, name: `alternate/${name}` };
  const reports = await Promise.all(
    loads.flatMap(({ deployment, serves, workers }) =>
      deployment.generators.map((generator) =>
        generator.ask('alternate', { ...window, slotMs, serves, workers: workers.get(generator) ?? 0 }),
      ),
    ),
  );
  checkFailures(reports);
  return reports.flatMap(({ slots }) => slots);
}

function checkFailures(reports: readonly AlternationReport[]): void {
  const found = reports.find(({ firstFailure }) => firstFailure !== undefined);
  if (found !== undefined)
    throw new Error(`${found.failures} requests of a process failed; the first: ${found.firstFailure}`);
}
