import { describe, expect, it } from 'vitest';
import { run } from './run.ts';
import { scenarioOf } from './scenario.ts';
import { search } from './search.ts';
import { reportOf } from './shrink.ts';

describe('random combinations of features and faults', () => {
  it('violate no rule', async () => {
    const { violations } = await search({ from: 1, goesOn: (seeds, found) => seeds < 15 && found.length === 0 });

    expect(await Promise.all(violations.slice(0, 1).map(({ seed, rule }) => reportOf(seed, rule)))).toEqual([]);
  });

  it('run identically for the same seed', async () => {
    const [first, second] = [await run(scenarioOf(2)), await run(scenarioOf(2))];

    expect(first.countOf('grant')).toBeGreaterThan(0);
    expect(second.lines).toEqual(first.lines);
  });
});
