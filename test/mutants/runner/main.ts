/**
 * Runs tests in the current folder whenever its parent asks. Vitest stays alive between the runs, so it compiles only the
 * file with the mutant anew. Each run has a new worker, and so no state of an earlier one.
 */

import { relative } from 'node:path';
import { createVitest, type TestCase } from 'vitest/node';
import type { FailedTest, RunRequest, TestRun } from './messages.ts';

// With one file at a time, the sources are loaded once, and nothing else is under way when a test fails.
const starting = createVitest('test', { watch: false, bail: 1, fileParallelism: false, reporters: [{}] }).then(
  (vitest) => vitest.standalone().then(() => vitest),
);
const firstEnv = { ...process.env };

async function run({ paths, only, env, changed }: RunRequest): Promise<TestRun> {
  const vitest = await starting;
  process.env = { ...firstEnv, ...env };
  for (const file of changed) vitest.invalidateFile(file);
  vitest.setGlobalTestNamePattern(only ?? '');
  const files = await vitest.globTestSpecifications([...paths]);
  vitest.state.filesMap.clear();
  const { testModules } = await vitest.runTestSpecifications(files);
  const tests = testModules.flatMap(({ children }) => [...children.allTests()]);
  return {
    passed: tests.filter((test) => test.result().state === 'passed').length,
    failed: tests.filter((test) => test.result().state === 'failed').map(failureOf)[0],
    broken: testModules.filter((module) => module.errors().length > 0).map(({ moduleId }) => moduleId),
  };
}

const failureOf = (test: TestCase): FailedTest => ({
  path: relative(process.cwd(), test.module.moduleId),
  // Vitest matches patterns against the titles with only a blank between them.
  name: titlesOf(test).join(' '),
  message: test.result().errors?.[0]?.message.split('\n')[0]?.slice(0, 160) ?? '',
});

const titlesOf = ({ parent, name }: Pick<TestCase, 'parent' | 'name'>): readonly string[] =>
  parent.type === 'module' ? [name] : [...titlesOf(parent), name];

process.on('message', (request: RunRequest) => void run(request).then((result) => process.send?.(result)));
process.on('disconnect', () => process.kill(0, 'SIGKILL'));
