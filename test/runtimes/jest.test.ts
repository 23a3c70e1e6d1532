import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { project } from './install.ts';

it('the tests of a NestJS project pass under Jest, with its default configuration and without flags', () => {
  const jest = join(project, 'node_modules', 'jest', 'bin', 'jest.js');
  const report = join(project, 'report.json');
  const args = [jest, '--runInBand', '--no-watchman', '--json', `--outputFile=${report}`];

  // Jest does not exit while a test has left something open.
  const { status, stderr } = spawnSync(process.execPath, args, {
    cwd: project,
    env: { ...process.env, NODE_OPTIONS: '' },
    encoding: 'utf8',
    timeout: 150_000,
  });

  expect(status, stderr).toBe(0);
  expect(JSON.parse(readFileSync(report, 'utf8'))).toMatchObject({ numPassedTests: 6, numTotalTests: 6 });
});
