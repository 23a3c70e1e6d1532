import { run as runScenario } from '../combinations/run.ts';
import { scenarioOf } from '../combinations/scenario.ts';
import { coverage as combinationsCoverage } from '../combinations/search.ts';
import type { Coverage } from '../sim/coverage.ts';
import { isLayer, type LayerName, layers } from '../sim/layers.ts';
import { checkSeed } from '../sim/seed-search.ts';
import { Counts, features } from '../storage/simulation/counts.ts';
import { settingOf } from '../storage/simulation/setting.ts';
import { Simulation } from '../storage/simulation/simulation.ts';
import { type StoreLoader, storeLoader } from '../storage/simulation/store-code.ts';

export interface SeedOutcome {
  /** How often each event occurred. */
  readonly counts: readonly (readonly [string, number])[];
  readonly failures: readonly string[];
}

export interface Simulator {
  readonly name: string;
  readonly coverage: Coverage;
  /** `.ci/run` runs the seeds from 1 to this one. */
  readonly fixedSeeds: number;
  /** May also reject if the seed fails. */
  run(seed: number): Promise<SeedOutcome>;
  commandFor(seed: number): string;
}

/** Layers that are too slow to run enough seeds for their counts with each commit. Only the search judges those. */
const fewerFixedSeeds: Readonly<Record<string, number>> = {
  nodes: 100,
  fleet: 10,
  sick: 10,
  limits: 10,
  losses: 200,
  overload: 5,
};

const layerCalled = (name: LayerName): Simulator => ({
  name,
  coverage: layers[name].coverage,
  fixedSeeds: fewerFixedSeeds[name] ?? layers[name].coverage.seedsMin,
  run: async (seed) => {
    const { result, isStable } = await checkSeed(name, seed, { without: [] });
    const failures = result.failure === undefined ? [] : [`violates ${result.failure.rule}: ${result.failure.message}`];
    if (!isStable) failures.push('is not deterministic: its second run had another hash');
    return { counts: result.counts, failures };
  },
  commandFor: (seed) => `npm run sim -- --layer ${name} --from ${seed} --seeds 1`,
});

const combinations: Simulator = {
  name: 'combinations',
  coverage: combinationsCoverage,
  fixedSeeds: combinationsCoverage.seedsMin,
  run: async (seed) => {
    const { counts, violations } = await runScenario(scenarioOf(seed));
    return { counts: [...counts], failures: [...violations].map(([rule, text]) => `violates ${rule}: ${text}`) };
  },
  commandFor: (seed) => `npm run combinations -- --seed ${seed}`,
};

let loadStore: StoreLoader | undefined;

const storage: Simulator = {
  name: 'storage',
  coverage: { seedsMin: 500, frequent: [], rare: features },
  // The test in `commandFor` runs its fixed seeds, and judges their counts.
  fixedSeeds: 0,
  run: async (seed) => {
    loadStore ??= await storeLoader();
    const counts = new Counts();
    await new Simulation(seed, loadStore, counts, settingOf(seed)).run();
    return { counts: counts.entries, failures: [] };
  },
  commandFor: (seed) => `HOLDFAST_STORAGE_SEEDS=${seed} npx vitest run test/storage/scenarios/power-loss.test.ts`,
};

/** All simulators that the search and `.ci/run` run. */
export const simulators: readonly Simulator[] = [
  combinations,
  ...Object.keys(layers).filter(isLayer).map(layerCalled),
  storage,
];
