// Runs test files, and tells its parent of each result at once. Arguments: the number of jobs, and the files.

import { relative } from 'node:path';
import { type Reporter, startVitest } from 'vitest/node';
import type { TestReport } from '../run-tests.ts';

interface ReportedError {
  readonly message: string;
}

const [jobs, ...files] = process.argv.slice(2);

const send = (report: TestReport): void => void process.send?.(report);

/** An assertion can put a long log before its verdict. */
const shortened = (text: string): string =>
  text.length <= 1_000 ? text : `${text.slice(0, 500)} … ${text.slice(-500)}`;

function sendErrors(paths: readonly string[], title: string, [first]: readonly ReportedError[] = []): void {
  if (first === undefined) return;
  const text = `${title}: ${shortened(first.message)}`;
  send({ kind: 'failed', files: paths.map((path) => relative('.', path)), text });
}

const reporter: Reporter = {
  onTestCaseResult: (test) => sendErrors([test.module.moduleId], test.fullName, test.result().errors),
  onTestSuiteResult: (suite) => sendErrors([suite.module.moduleId], suite.fullName, suite.errors()),
  onTestModuleEnd: (module) => {
    sendErrors([module.moduleId], 'outside of its tests', module.errors());
    send({ kind: 'finished', file: relative('.', module.moduleId) });
  },
  onTestRunEnd: (_, errors) => sendErrors(files, 'unhandled error', errors),
};

// This process leads a group, with Vitest's workers and the processes of their tests.
process.on('disconnect', () => process.kill(0, 'SIGKILL'));

// Unlike the option, the variable overrides the numbers of the projects.
process.env['VITEST_MAX_WORKERS'] = jobs;
await startVitest('test', files, { watch: false, reporters: [reporter] });
process.send?.({ kind: 'done' } satisfies TestReport, () => process.exit(0));
