import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';

/** The result of a test run. */
export interface TestRun {
  readonly passed: number;
  /** Full names of the tests that failed, their files, and the first lines of their errors. */
  readonly failed: readonly { readonly name: string; readonly path: string; readonly message: string }[];
  /** It was killed after `limitMs`: it hung, or the machine is too busy. */
  readonly isTimedOut: boolean;
  /** Files that could not be loaded, so that none of their tests ran. */
  readonly broken: readonly string[];
}

const limitMsDefault = 300_000;

interface Assertion {
  readonly status: string;
  readonly fullName: string;
  readonly failureMessages: readonly string[];
}

interface Report {
  readonly numPassedTests: number;
  readonly testResults: readonly {
    readonly name: string;
    readonly assertionResults: readonly Assertion[];
  }[];
}

/** Which tests of the files, by their names, and with which variables. */
export interface Selection {
  readonly only?: string;
  /** Stops at the first test that fails. */
  readonly bail?: boolean;
  /** A run that takes longer is killed. Default: 5 minutes. */
  readonly limitMs?: number;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs the tests of `paths` in `root`. A run that exceeds `limitMs` is killed and has `isTimedOut`. */
export async function runTests(root: string, paths: readonly string[], selection: Selection = {}): Promise<TestRun> {
  const output = join(root, 'report.json');
  await rm(output, { force: true });
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const args = [vitest, 'run', '--reporter=json', `--outputFile=${output}`, '--root', root, ...paths];
  const { only, bail = false, limitMs = limitMsDefault } = selection;
  if (only !== undefined) args.push('-t', only);
  if (bail) args.push('--bail=1');
  const env = { ...process.env, ...selection.env };
  const child = spawn(process.execPath, args, { cwd: root, stdio: 'ignore', detached: true, env });
  const timer = setTimeout(() => process.kill(-(child.pid ?? 0), 'SIGKILL'), limitMs);
  const [, signal] = await once(child, 'exit');
  clearTimeout(timer);
  if (signal !== null)
    return {
      passed: 0,
      failed: [{ name: `no end within ${limitMs / 1_000} s`, path: '', message: '' }],
      broken: [],
      isTimedOut: true,
    };
  const report: Report = JSON.parse(await readFile(output, 'utf8'));
  const tests = report.testResults.flatMap(({ name: path, assertionResults }) =>
    assertionResults.map((assertion) => ({ ...assertion, path })),
  );
  return {
    passed: report.numPassedTests,
    isTimedOut: false,
    failed: tests.filter(({ status }) => status === 'failed').map(failureOf),
    broken: report.testResults.filter(({ assertionResults }) => assertionResults.length === 0).map(({ name }) => name),
  };
}

const failureOf = ({
  fullName,
  path,
  failureMessages: [message = ''],
}: Assertion & { readonly path: string }): TestRun['failed'][number] => ({
  name: fullName,
  path,
  message: message.split('\n')[0]?.slice(0, 160) ?? '',
});
