import { judgeCounts, tableOfCounts } from '../sim/coverage.ts';
import type { Layer } from '../sim/layer.ts';
import { FixedRun } from './fixed-run.ts';
import { type FixedSeeds, fixedSeeds } from './fixed-seeds.ts';
import { layers } from './layers.ts';
import { consecutive, runSeeds } from './run-seeds.ts';
import { propertyTests, runTests, type TestSet, testsWithRepetitions } from './run-tests.ts';
import type { Turn } from './turn.ts';

export interface TargetResult {
  readonly summary: string;
  readonly tableOfCounts?: string;
}

export interface Target {
  readonly name: string;
  /** Its part of the time, relative to the others. */
  readonly share: number;
  /** Undefined if Vitest runs its fixed seeds. */
  readonly runFixed?: ((turn: Turn) => Promise<TargetResult>) | undefined;
  /** `seedsMax` counts rounds for test files. */
  run(turn: Turn, seedsMax: number): Promise<TargetResult>;
}

/** All that the search runs, in this order. Time that a target leaves goes to the later ones. */
export const targets: readonly Target[] = [
  testTarget('properties', 5, {
    files: propertyTests(),
    variables: { HOLDFAST_TEST_RUNS: '2' },
    roundsMax: Number.POSITIVE_INFINITY,
  }),
  testTarget('repetitions', 5, {
    files: testsWithRepetitions(),
    variables: { HOLDFAST_TEST_REPETITIONS: 'all' },
    roundsMax: 1,
  }),
  ...layers.map(layerTarget),
];

function testTarget(name: string, share: number, tests: TestSet): Target {
  const run = async (turn: Turn, seedsMax: number): Promise<TargetResult> => ({
    summary: await runTests({ ...tests, roundsMax: Math.min(tests.roundsMax, seedsMax) }, turn),
  });
  return { name, share, run };
}

function layerTarget(layer: Layer): Target {
  const { name, coverage } = layer;
  const fixed = fixedSeeds[name];
  const run = async (turn: Turn, seedsMax: number): Promise<TargetResult> => {
    const found = await runSeeds(name, { ...turn, seeds: consecutive(turn.firstSeed, seedsMax) });
    const isNarrowed = Object.entries(turn.options ?? {}).some(
      ([option, value]) => value !== undefined && !['logs', 'ignore'].includes(option),
    );
    const verdict = isNarrowed
      ? { fails: false, text: 'the counts are not judged: options have narrowed the runs' }
      : judgeCounts(coverage, found);
    if (verdict.fails) {
      const command = `npm run search -- --only ${name} --from ${turn.firstSeed} --seeds ${found.seeds}`;
      turn.onFailure({ text: `${name}: ${verdict.text}`, command });
    }
    return { summary: `${found.seeds} seeds; ${verdict.text}`, tableOfCounts: tableOfCounts(coverage, found) };
  };
  // A seed of the sweep is dozens of runs.
  return { name, share: name === 'sweep' ? 3 : 1, run, runFixed: fixed && ((turn) => runFixed(layer, fixed, turn)) };
}

async function runFixed({ name, coverage }: Layer, fixed: FixedSeeds, turn: Turn): Promise<TargetResult> {
  const { seeds, required = [...coverage.frequent, ...coverage.rare] } = fixed;
  const run = new FixedRun(seeds, required, coverage.seedsMin);
  const found = await runSeeds(name, {
    ...turn,
    seeds: run.seeds(),
    onOutcome: (seed, { counts }) => run.add(seed, counts),
  });
  if (run.missing.length > 0 && !turn.signal.aborted)
    turn.onFailure({
      text: `${name}: never reached: ${run.missing.join(', ')}`,
      command: `npm run search -- --fixed --only ${name}`,
    });
  const reached = `${required.length - run.missing.length} of ${required.length} required events`;
  const advice =
    found.seeds > seeds.length ? `; to save time, list ${run.useful.join(', ')} in test/search/fixed-seeds.ts` : '';
  return { summary: `${found.seeds} seeds; ${reached}${advice}`, tableOfCounts: tableOfCounts(coverage, found) };
}
