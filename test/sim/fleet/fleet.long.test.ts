import { describe, expect, it } from 'vitest';
import { Disruptions } from './disruptions.ts';
import { independentFaults } from './fleet-conditions.ts';
import { FleetSimulation } from './fleet-simulation.ts';
import { simulateFleet } from './simulate.ts';

/** `npm run sim -- --layer fleet` runs more seeds, and checks that all kinds of faults occur. */
const seeds = Number(process.env['HOLDFAST_SWARM_SEEDS'] ?? 1);
const timeout = 3_600_000;

describe('a fleet of processes that join by themselves', { timeout }, () => {
  it(`violates no rule during and after faults, in seeds 1 to ${seeds}`, async () => {
    for (let seed = 1; seed <= seeds; seed += 1) {
      const { failure } = await simulateFleet(seed, { without: independentFaults });
      if (failure !== undefined) throw new Error(`seed ${seed}: ${failure.message}\n${failure.report}`);
    }
  });

  it('is the same in each run of a seed', async () => {
    expect(await simulateFleet(2, { without: [], safetyMs: 5_000 })).toEqual(
      await simulateFleet(2, { without: [], safetyMs: 5_000 }),
    );
  });

  it('keeps the locks of voters that lose their votes in a short pause', async () => {
    const fleet = new FleetSimulation({ seed: 1, processes: 5, founders: 3, ttlMs: 10_000, locks: 1 });
    for (const name of fleet.names) fleet.start(name);
    fleet.run(60_000, () => fleet.oracle.grants > 0);

    await new Disruptions(fleet).perform('short-pause');

    expect(fleet.journal.counts.get('locks kept by voters that a short pause has demoted')).toBe(2);
  });

  it('neither founds nor joins a cluster while discovery finds one with other founders', () => {
    const fleet = new FleetSimulation({ seed: 1, processes: 4, founders: 3, ttlMs: 1_000, locks: 1 });
    fleet.discover = () => [fleet.foreignAddress];
    fleet.run(5_000);
    for (const name of fleet.names) fleet.start(name);
    fleet.run(30_000);
    const before = fleet.oracle.grants;

    fleet.discover = () => [];

    expect(fleet.run(60_000, () => fleet.oracle.grants > 0)).toBe(true);
    expect(before).toBe(0);
  });

  it('refuses a process that names other founders at once, with both lists', () => {
    const fleet = new FleetSimulation({ seed: 1, processes: 4, founders: 3, ttlMs: 1_000, locks: 1 });
    for (const name of ['p0', 'p1', 'p2']) fleet.start(name);
    fleet.run(10_000, () => fleet.oracle.grants > 0);

    fleet.start('p3', { p0: 'p0:7400', p7: 'p7:7400' });
    fleet.run(2_000, () => fleet.processes.get('p3')?.refusal !== undefined);

    expect(fleet.processes.get('p3')?.refusal).toEqual({
      code: 'WRONG_CLUSTER',
      text: expect.stringMatching(
        /has the founders p0, p1, p2, and this process names p0, p7: give all processes the same/,
      ),
    });
  });
});
