import { combinationsLayer } from '../combinations/run.ts';
import { blankLayer } from '../sim/blank/simulate.ts';
import { copiesLayer } from '../sim/copies/simulate.ts';
import { coreLayer } from '../sim/core-layer.ts';
import { fleetLayer } from '../sim/fleet/simulate.ts';
import type { Layer } from '../sim/layer.ts';
import { downtimeLayer } from '../sim/limits/downtime.ts';
import { limitsLayer } from '../sim/limits/simulate.ts';
import { lossesLayer } from '../sim/losses/simulate.ts';
import { nodesLayer } from '../sim/nodes/simulate.ts';
import { overloadLayer } from '../sim/overload/simulate.ts';
import { sickLayer } from '../sim/sick/simulate.ts';
import { Counts, features } from '../storage/simulation/counts.ts';
import { settingOf } from '../storage/simulation/setting.ts';
import { Simulation } from '../storage/simulation/simulation.ts';
import { type StoreLoader, storeLoader } from '../storage/simulation/store-code.ts';
import { sweepLayer } from '../sweep/layer.ts';

let loadStore: StoreLoader | undefined;

const storageLayer: Layer = {
  name: 'storage',
  coverage: { seedsMin: 500, frequent: [], rare: features },
  faults: [],
  run: async (seed) => {
    loadStore ??= await storeLoader();
    const counts = new Counts();
    await new Simulation(seed, loadStore, counts, settingOf(seed)).run();
    return { counts: counts.entries, steps: 0, virtualMs: 0, hash: '', failure: undefined };
  },
};

/** All that run seeds. */
export const layers: readonly Layer[] = [
  sweepLayer,
  combinationsLayer,
  coreLayer,
  nodesLayer,
  fleetLayer,
  sickLayer,
  lossesLayer,
  limitsLayer,
  downtimeLayer,
  blankLayer,
  copiesLayer,
  overloadLayer,
  storageLayer,
];
