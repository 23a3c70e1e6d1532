import { expect, it } from 'vitest';
import { comparisonOf } from './comparison.ts';

const fileWith = (status: string, ...tests: readonly string[]) => ({
  name: '/release/a.test.ts',
  status,
  message: 'no such module',
  assertionResults: tests.map((each) => ({ fullName: 'gives 503', status: each, failureMessages: ['got 500\n at x'] })),
});

it('lists failed tests, and files that could not be loaded', () => {
  const files = [fileWith('failed', 'passed', 'failed', 'skipped'), fileWith('failed')];

  expect(comparisonOf({ status: 1, files }, '/release')).toEqual({
    isSame: false,
    lines: [
      '- a.test.ts: gives 503\n    got 500',
      '- a.test.ts: an import or a hook failed\n    no such module',
      '1 passed, 2 different, 1 skipped',
    ],
  });
});

it.each([
  [0, 'passed', true],
  [0, 'skipped', false],
  [1, 'passed', false],
  [null, 'passed', false],
])('with the exit code %s and one %s test, the versions count as the same: %s', (status, test, isSame) => {
  expect(comparisonOf({ status, files: [fileWith('passed', test)] }, '/release').isSame).toBe(isSame);
});
