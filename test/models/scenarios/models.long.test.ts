import { describe, expect, it } from 'vitest';
import { withRepetitions } from '../../repetitions.ts';
import { missingPrograms, readModels, search } from '../spin.ts';

const missing = missingPrograms();
const whySkipped = `install ${missing.join(' and ')} to check the models`;

describe.each(readModels())('the model $file', { timeout: 600_000 }, ({ file, holds, fails, rules }) => {
  it('is checked without each of its rules, within bounds in which it holds with the rule', () => {
    const checks = fails.map((flags) => /^(.*?) ?-D(WITHOUT_\w+)$/.exec(flags) ?? []);

    expect(rules).not.toEqual([]);
    expect(new Set(checks.map(([, , rule]) => rule))).toEqual(new Set(rules));
    expect(holds).toEqual(expect.arrayContaining(checks.map(([, bounds]) => bounds)));
  });

  it.for(holds)('holds in every state: %s', async (flags, context) => {
    context.skip(missing.length > 0, whySkipped);

    const { verdict, output } = await search(file, flags, '-O1');

    expect(verdict, output).toBe('holds');
  });

  // One is enough to show that the search finds faults.
  it.for(withRepetitions ? fails : fails.slice(0, 1))('fails without a rule: %s', async (flags, context) => {
    context.skip(missing.length > 0, whySkipped);

    const { verdict, output } = await search(file, flags, '-O0');

    expect(verdict, output).toBe('fails');
  });
});
