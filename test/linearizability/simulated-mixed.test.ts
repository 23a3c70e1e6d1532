import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { testSeed } from '../seed.ts';
import { mixedScenarios } from './commands.ts';
import { checkHistory, describeVerdict } from './index.ts';
import { RecordedSimulation } from './recorded-simulation.ts';

/** The beginnings of outcomes that must occur. `scenarios/simulated-mixed.long.test.ts` requires the rare ones too. */
const calls: readonly string[] = ['acquireAll granted', 'upgrade', 'downgrade', 'acquire w of an owner', 'setLimit'];

/** Each of these calls occurs in more than a tenth of the runs, so about a dozen runs usually suffice. */
const runsMax = 200;

describe('conversions, several locks, owners and limits of whole nodes under random commands and faults', () => {
  it('have only linearizable histories', async () => {
    const outcomes: string[] = [];
    const isLinearizable = fc.property(mixedScenarios, (scenario) => {
      const verdict = checkHistory(new RecordedSimulation(scenario).run(), { gates: { recovery: scenario.nodes } });

      outcomes.push(...Object.keys(verdict.counts.outcomes));
      expect(verdict.passed, describeVerdict(verdict)).toBe(true);
    });
    const missing = (): readonly string[] => calls.filter((call) => !outcomes.some((each) => each.startsWith(call)));

    for (let runs = 0; runs < runsMax && missing().length > 0; runs += 5) {
      await fc.assert(isLinearizable, { numRuns: 5, seed: testSeed + runs });
    }

    expect(missing()).toEqual([]);
  });
});
