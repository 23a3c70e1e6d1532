import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';

const tally = fileURLToPath(new URL('../../.ci/tally.mjs', import.meta.url));

/** Each report is the results of the tests of one file; null stands for a report that was never written. */
it.for([
  [
    'adds up all reports',
    0,
    [
      ['passed', 'skipped'],
      ['passed', 'todo'],
    ],
    '2 passed, 0 failed, 2 skipped',
    0,
  ],
  ['counts a failed test once', 1, [['passed'], ['failed']], '1 passed, 1 failed, 0 skipped', 1],
  ['counts a failure outside the tests', 1, [['passed']], '1 passed, 1 failed, 0 skipped', 1],
  ['counts a missing report as a failure', 0, [['passed'], null], '1 passed, 1 failed, 0 skipped', 1],
  ['passes stages that have no tests', 0, [], '0 passed, 0 failed, 0 skipped', 0],
  ['fails if all tests were skipped', 0, [['skipped']], '0 passed, 0 failed, 1 skipped', 1],
] as const)('the last line of CI %s', async ([, exitCode, reports, line, status]) => {
  using directory = temporaryDirectory();
  const paths = reports.map((results, at) => {
    const path = join(directory.path, `${at}.json`);
    const assertionResults = results?.map((result) => ({ status: result, fullName: 'a test' }));
    if (results !== null) writeFileSync(path, JSON.stringify({ testResults: [{ name: 'a file', assertionResults }] }));
    return path;
  });

  const run = spawnSync(process.execPath, [tally, String(exitCode), ...paths], { encoding: 'utf8' });

  expect([run.stdout.trimEnd().split('\n').at(-1), run.status]).toEqual([line, status]);
});
