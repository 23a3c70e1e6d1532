import { coreFaults, drawCoreConditions } from './core-conditions.ts';
import { expectedEvents, rareEvents } from './expected-events.ts';
import { commandFor, type Layer, type SeedOptions, type SeedResult } from './layer.ts';
import { noMutant } from './mutant.ts';
import { plantedBugs } from './mutants.ts';
import { simulateCores } from './simulate.ts';

/** The simulator of the Raft core, for the runner. */
export const coreLayer = {
  name: 'core',
  faults: coreFaults,
  coverage: { seedsMin: 1_000, frequent: expectedEvents, rare: rareEvents },
  run,
  faultsMsOf: (seed, { safetyMs }) => safetyMs ?? drawCoreConditions(seed).safetyMs,
} satisfies Layer;

function run(seed: number, options: SeedOptions): SeedResult {
  const { safetyMs, mutant: text } = options;
  const mutant =
    text === undefined ? noMutant : plantedBugs.map((bug) => bug.mutant()).find(({ name }) => name.includes(text));
  if (mutant === undefined) throw new RangeError(`no planted bug has a name with ${text}`);
  const without = coreFaults.filter((fault) => options.without?.includes(fault));
  const { failure, conditions, counts, ...rest } = simulateCores(seed, {
    without,
    mutant,
    ...(safetyMs === undefined ? {} : { safetyMs }),
  });
  if (failure === undefined) return { ...rest, counts: [...counts], failure };
  const { rule, error, tail, table } = failure;
  const verdict = [`seed ${seed} violates ${error.message}`, `repeat: ${commandFor('core', seed, options)}`];
  const report = [...tail, '', ...table, '', JSON.stringify(conditions), error.stack, ...verdict].join('\n');
  return { ...rest, counts: [...counts], failure: { rule, message: error.message, report } };
}
