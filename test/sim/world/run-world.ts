import { commandFor, type SeedOptions, type SeedResult } from '../layer.ts';
import type { World } from './world.ts';

export interface Run {
  readonly layer: string;
  readonly options: SeedOptions;
  /** What the seed has decided, for the report. */
  readonly conditions: object;
}

/** Runs the phases of a layer, closes the world, and reports what the journal has. */
export async function runWorld(
  world: World,
  { layer, options, conditions }: Run,
  phases: () => Promise<void> | void,
): Promise<SeedResult> {
  const { journal, time, seed } = world;
  try {
    await phases();
  } catch (error) {
    journal.fail(error);
  }
  const result = {
    steps: time.steps,
    virtualMs: time.now,
    counts: [...journal.counts],
    hash: `${journal.trace.hash}/${time.steps}`,
  };
  const state = journal.violations.size > 0 ? [...journal.trace.tail, '', ...world.table] : [];
  if (options.logs === true) console.log(journal.lines.join('\n'));
  await world.close().catch((error: unknown) => journal.fail(error));
  const violations = [...journal.violations].filter(
    ([each]) => journal.error !== undefined || options.ignore?.includes(each) !== true,
  );
  const rule = violations[0]?.[0];
  if (rule === undefined) return { ...result, failure: undefined };
  const message = violations.map((violation) => violation.join(': ')).join('; ');
  const report = [
    ...journal.storyOf(rule),
    '',
    ...state,
    `conditions: ${JSON.stringify(conditions, (_, value) => (typeof value === 'number' ? +value.toFixed(3) : value))}`,
    journal.error?.stack ?? '',
    `seed ${seed} violates ${message}`,
    `repeat: ${commandFor(layer, seed, options)}`,
  ];
  return { ...result, failure: { rule, message, report: report.join('\n') } };
}
