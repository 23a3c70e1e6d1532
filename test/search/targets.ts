import { judgeCounts, tableOfCounts } from '../sim/coverage.ts';
import { runSeeds } from './run-seeds.ts';
import { propertyTests, runTests, type TestSet } from './run-tests.ts';
import { type Simulator, simulators } from './simulators.ts';
import type { Turn } from './turn.ts';

export interface TargetResult {
  readonly summary: string;
  readonly tableOfCounts?: string;
}

export interface Target {
  readonly name: string;
  /** Its part of the time, relative to the others. */
  readonly share: number;
  /** Zero if Vitest runs its fixed seeds. */
  readonly fixedSeeds: number;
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
  ...simulators.map(simulatorTarget),
];

function testTarget(name: string, share: number, tests: TestSet): Target {
  const run = async (turn: Turn, seedsMax: number): Promise<TargetResult> => ({
    summary: await runTests({ ...tests, roundsMax: Math.min(tests.roundsMax, seedsMax) }, turn),
  });
  return { name, share, fixedSeeds: 0, run };
}

function simulatorTarget(simulator: Simulator): Target {
  const { name, coverage, fixedSeeds } = simulator;
  const run = async (turn: Turn, seedsMax: number): Promise<TargetResult> => {
    const found = await runSeeds(simulator, { ...turn, seedsMax });
    const verdict = judgeCounts(coverage, found);
    if (verdict.fails) {
      const command = `npm run search -- --only ${name} --from ${turn.firstSeed} --seeds ${found.seeds}`;
      turn.onFailure({ text: `${name}: ${verdict.text}`, command });
    }
    return { summary: `${found.seeds} seeds; ${verdict.text}`, tableOfCounts: tableOfCounts(coverage, found) };
  };
  return { name, share: 1, fixedSeeds, run };
}
