import { describe, expect, it } from 'vitest';
import type { SeedResult } from '../layer.ts';
import { nodeFaults } from './node-conditions.ts';
import { simulateNodes } from './simulate.ts';

/**
 * `npm run sim` runs more seeds, and checks that all kinds of faults and outcomes occur. `npm run mutants` sets the
 * number of seeds.
 */
const seeds = Number(process.env['HOLDFAST_SWARM_SEEDS'] ?? 3);
const without = nodeFaults.filter((fault) => process.env['HOLDFAST_SWARM_WITHOUT']?.split(',').includes(fault));
const seedsPerBatch = Math.min(100, seeds);
const batches = Math.ceil(seeds / seedsPerBatch);

/** The duration depends only on the machine and the number of seeds. */
const timeout = 3_600_000;

/** The first runs of seeds. */
const firstRuns = new Map<number, Promise<SeedResult>>();

function firstRunOf(seed: number): Promise<SeedResult> {
  const known = firstRuns.get(seed) ?? simulateNodes(seed, { without });
  if (seeds <= seedsPerBatch) firstRuns.set(seed, known);
  return known;
}

describe('whole nodes and clients violate no rule during and after faults', { timeout }, () => {
  for (let batch = 0; batch < batches; batch += 1) {
    const first = 1 + batch * seedsPerBatch;
    const last = first + seedsPerBatch - 1;

    it(`in seeds ${first} to ${last}`, async () => {
      for (let seed = first; seed <= last; seed += 1) {
        const { failure } = await firstRunOf(seed);
        if (failure !== undefined) throw new Error(`seed ${seed}: ${failure.message}\n${failure.report}`);
      }
    });
  }
});

describe('a seed determines the whole run of nodes and clients', { timeout }, () => {
  it('so the same seed gives the same hash, and another seed a different one', async () => {
    const once = await firstRunOf(2);
    const again = await simulateNodes(2, { without });

    expect(again.hash).toBe(once.hash);
    expect(again.steps).toBe(once.steps);
    expect((await firstRunOf(3)).hash).not.toBe(once.hash);
  });
});
