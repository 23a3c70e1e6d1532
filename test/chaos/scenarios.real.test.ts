import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runScenario, type Scenario, type ScenarioFault, type Step } from './scenario.ts';

/** The number of clusters with five processes each. */
const clusters = Number(process.env['HOLDFAST_TEST_CLUSTERS'] ?? 1);

const workerCount = 13;
const lock = fc.integer({ min: 0, max: 1 });
const holdMs = fc.integer({ min: 0, max: 60 });

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constant('wait' as const),
      lock,
      timeout: fc.option(fc.integer({ min: 1, max: 1_500 }), { nil: undefined }),
      holdMs,
    }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('try' as const), lock, holdMs }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('inspect' as const), lock }) },
);

const fault: fc.Arbitrary<ScenarioFault> = fc.record({
  kind: fc.constantFrom('kill', 'freeze', 'isolate'),
  node: fc.integer({ min: 0, max: 2 }),
  after: fc.integer({ min: 0, max: 400 }),
  ms: fc.integer({ min: 50, max: 2_500 }),
});

const scenarios: fc.Arbitrary<Scenario> = fc.record({
  steps: fc.array(fc.array(step, { minLength: 5, maxLength: 25 }), { minLength: workerCount, maxLength: workerCount }),
  faults: fc.array(fault, { minLength: 1, maxLength: 4 }),
});

describe('real processes with random commands, schedules and faults', () => {
  it(`show linearizable histories (${clusters} clusters)`, { timeout: 60_000 * clusters + 120_000 }, async () => {
    let acquires = 0;

    await fc.assert(
      fc.property(scenarios, async (scenario) => {
        const result = await runScenario(scenario);

        acquires += result.acquires;
        expect(result.report).toBe('');
      }),
      // A run cannot be repeated exactly, so there is nothing to shrink.
      { numRuns: clusters, endOnFailure: true },
    );

    expect(acquires).toBeGreaterThan(clusters * 10);
  });
});
