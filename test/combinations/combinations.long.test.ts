import { describe, expect, it } from 'vitest';
import { run } from './run.ts';
import { scenarioOf } from './scenario.ts';
import { search } from './search.ts';
import { reportOf } from './shrink.ts';

describe('random combinations of features and faults', () => {
  it('violate no rule', async () => {
    const { violations } = await search({ from: 1, goesOn: (seeds) => seeds < 15 });

    // Test files share a process, so a run can record the late warning of another file. Only its own violations repeat.
    for (const { seed, rule } of violations) {
      if ((await run(scenarioOf(seed))).violations.has(rule)) expect.fail(await reportOf(seed, rule));
    }
    expect(violations.filter(({ rule }) => rule !== 'exception')).toEqual([]);
  });

  it('run identically for the same seed', async () => {
    const [first, second] = [await run(scenarioOf(2)), await run(scenarioOf(2))];

    expect(first.countOf('grant')).toBeGreaterThan(0);
    expect(second.lines).toEqual(first.lines);
  });
});
