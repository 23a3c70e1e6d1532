import { expect, it } from 'vitest';
import { expectSound } from '../nodes/expect-sound.ts';
import { memberFaults } from '../nodes/node-conditions.ts';
import { nodeRegressions } from '../nodes/regression-seeds.ts';
import { simulateNodes } from '../nodes/simulate.ts';

// There is no timeout, because the duration depends only on the machine.
it.each(nodeRegressions)(
  'seed $seed of whole nodes passes; it once found $found',
  { timeout: 3_600_000 },
  ({ seed, found: _, hasAllFaults, ...overrides }) => {
    const later = hasAllFaults ? [] : [...memberFaults, 'threads' as const];
    const without = [
      ...(overrides.without ?? []),
      ...later,
      ...(['sicknesses', 'single-flight', 'small-bounds'] as const),
    ];
    const outcome = simulateNodes(seed, { ...overrides, without });

    expectSound(seed, outcome, { shrinks: true });
    expect(outcome.steps).toBeGreaterThan(0);
  },
);
