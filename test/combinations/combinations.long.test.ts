import { describe, expect, it } from 'vitest';
import { simulateScenario } from './run.ts';

describe('random combinations of features and faults', () => {
  it('violate no rule', async () => {
    for (let seed = 1; seed <= 15; seed += 1) {
      let { failure } = await simulateScenario(seed);
      // Test files share a process, so a run can record the late warning of another file. Only its own violations repeat.
      if (failure?.rule === 'exception') ({ failure } = await simulateScenario(seed));
      expect(failure?.report).toBeUndefined();
    }
  });

  it('include a close while a release waits for an upgrade', async () => {
    const { failure, counts } = await simulateScenario(622_450_619);

    expect(failure?.report).toBeUndefined();
    expect(new Map(counts).get('close while a release waits for a change of mode')).toBeGreaterThan(0);
  });

  it('include a reentry that loses its hold', async () => {
    const { failure, counts } = await simulateScenario(43);

    expect(failure?.report).toBeUndefined();
    expect(new Map(counts).get('reentry that misses its hold')).toBeGreaterThan(0);
  });

  it('run identically for the same seed', async () => {
    const [first, second] = [await simulateScenario(2), await simulateScenario(2)];

    expect(new Map(first.counts).get('grant')).toBeGreaterThan(0);
    expect(second.hash).toBe(first.hash);
  });
});
