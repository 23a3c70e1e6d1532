import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { lockKindScenarios } from './commands.ts';
import { checkHistory, describeVerdict } from './index.ts';
import { noBug, type PlantedBug } from './planted-bugs.ts';
import { RecordedSimulation } from './recorded-simulation.ts';
import { assertUntil, outcomeOf, runs } from './runs.ts';

const numRuns = runs(25);

/** Bugs of a cluster that does not check a rule of these locks. */
const plantedBugs: Readonly<Record<string, () => PlantedBug>> = {
  'a reader is granted despite a writer': () => {
    let token = 1_000_000;
    return {
      ...noBug,
      changeAnswer: (request, answer) =>
        request.kind === 'acquire-all' && request.parts[0]?.mode === 'R' && answer.kind === 'queued'
          ? { kind: 'granted', token: ++token, grantedAt: 0 }
          : answer,
    };
  },
  'unavailable permits are granted': () => {
    let token = 1_000_000;
    return {
      ...noBug,
      changeAnswer: (request, answer) =>
        request.kind === 'acquire-all' && request.parts[0]?.mode === 'S' && answer.kind === 'queued'
          ? { kind: 'granted', token: ++token, grantedAt: 0 }
          : answer,
    };
  },
  'a release is confirmed and never carried out': () => ({
    ...noBug,
    answerLocally: (request) => (request.kind === 'release' ? { kind: 'released' } : undefined),
  }),
};

describe('reader-writer locks and semaphores of whole nodes under random commands and faults', () => {
  it('have only linearizable histories', { timeout: 3_600_000 }, async () => {
    let acquires = 0;
    await assertUntil(
      fc.property(lockKindScenarios, (scenario) => {
        const verdict = checkHistory(new RecordedSimulation(scenario).run(), { gates: { recovery: scenario.nodes } });

        acquires += verdict.counts.acquires;
        expect(verdict.passed, describeVerdict(verdict)).toBe(true);
      }),
      numRuns,
      () => acquires > 2 * numRuns,
    );
  });

  it.each(Object.entries(plantedBugs))('are rejected when %s', { timeout: 120_000 }, async (_, bug) => {
    const result = await outcomeOf(
      fc.property(
        lockKindScenarios,
        (scenario) => checkHistory(new RecordedSimulation(scenario, bug()).runCommands()).verdict !== 'violation',
      ),
      { numRuns: 300, seed: 1, endOnFailure: true },
    );

    expect(result.failed).toBe(true);
  });
});
