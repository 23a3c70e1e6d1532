import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { scenarios } from './commands.ts';
import { type Counts, checkHistory, describeVerdict, type Verdict } from './index.ts';
import { type PlantedBug, plantedBugs } from './planted-bugs.ts';
import { RecordedSimulation } from './recorded-simulation.ts';
import { assertUntil, outcomeOf, runs } from './runs.ts';

const numRuns = runs(40);

const faultsOf = ({ faults }: Counts): number => Object.values(faults).reduce((sum, each) => sum + each, 0);

/** The number of runs until a history is rejected, or undefined if none is. */
async function runsToFind(
  bug: () => PlantedBug,
): Promise<{ readonly runs: number; readonly verdict: Verdict } | undefined> {
  let found: Verdict | undefined;
  const result = await outcomeOf(
    fc.property(scenarios, (scenario) => {
      const verdict = checkHistory(new RecordedSimulation(scenario, bug()).runCommands());
      if (verdict.verdict === 'violation') found = verdict;
      return verdict.verdict !== 'violation';
    }),
    // The seed is fixed, so that the result does not depend on chance.
    { numRuns: 300, seed: 1, endOnFailure: true },
  );
  return found === undefined ? undefined : { runs: result.numRuns, verdict: found };
}

describe('whole nodes under random commands and faults', () => {
  it('have only linearizable histories, and serve all requests after the faults', { timeout: 3_600_000 }, async () => {
    let acquires = 0;
    let handovers = 0;
    let unknown = 0;
    let faults = 0;
    await assertUntil(
      fc.property(scenarios, (scenario) => {
        const verdict = checkHistory(new RecordedSimulation(scenario).run(), { gates: { recovery: scenario.nodes } });

        acquires += verdict.counts.acquires;
        handovers += verdict.counts.handovers;
        unknown += verdict.counts.unknown;
        faults += faultsOf(verdict.counts);
        expect(verdict.passed, describeVerdict(verdict)).toBe(true);
      }),
      numRuns,
      () => acquires > 2 * numRuns && handovers > numRuns / 2 && unknown > numRuns / 5 && faults > numRuns / 2,
    );
  });

  it.each(Object.entries(plantedBugs))('are rejected when %s', { timeout: 120_000 }, async (_, bug) => {
    const found = await runsToFind(bug);

    expect(found?.runs, 'runs until it is found').toBeLessThanOrEqual(150);
    expect(found?.verdict.violations[0]?.window.length).toBeGreaterThan(0);
  });
});
