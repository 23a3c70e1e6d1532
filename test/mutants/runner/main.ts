/**
 * Runs tests in the current folder whenever its parent asks. Vitest stays alive between the runs, so it compiles only the
 * file with the mutant anew. Each run has a new worker, and so no state of an earlier one.
 */

import { relative } from 'node:path';
import { BaseSequencer, createVitest, type TestCase, type TestSpecification } from 'vitest/node';
import type { FailedTest, RunRequest, TestName, TestRun } from './messages.ts';

/** Some mutants let a test wait for ever. The judge confirms each timeout, so the limit can be lower than in CI. */
const quickMsMax = 30_000;

/** The longest time that the tests of each file have taken. */
const durationsMs = new Map<string, number>();

/** The first test that fails is recorded as the killer, so it should be a quick one. */
class QuickFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durationOf = ({ moduleId }: TestSpecification): number => durationsMs.get(moduleId) ?? 0;
    return files.toSorted((a, b) => durationOf(a) - durationOf(b));
  }
}

const starting = createVitest('test', {
  watch: false,
  bail: 1,
  // With one file at a time, the sources are loaded once, and nothing else is under way when a test fails.
  fileParallelism: false,
  sequence: { sequencer: QuickFilesFirst },
  reporters: [{}],
}).then(async (vitest) => {
  await vitest.standalone();
  vitest.getProjectByName('quick').config.testTimeout = quickMsMax;
  return vitest;
});
const firstEnv = { ...process.env };

async function run({ paths, only, env, changed }: RunRequest): Promise<TestRun> {
  const vitest = await starting;
  process.env = { ...firstEnv, ...env };
  for (const file of changed) vitest.invalidateFile(file);
  // Our names have a blank between the titles, and Vitest has ` > `.
  vitest.setGlobalTestNamePattern((only ?? '').replaceAll(' ', ' (?:> )?'));
  const files = await vitest.globTestSpecifications([...paths]);
  vitest.state.filesMap.clear();
  const { testModules } = await vitest.runTestSpecifications(files);
  for (const module of testModules) {
    durationsMs.set(module.moduleId, Math.max(durationsMs.get(module.moduleId) ?? 0, module.diagnostic().duration));
  }
  const tests = testModules.flatMap(({ children }) => [...children.allTests()]);
  return {
    passed: tests.filter((test) => test.result().state === 'passed').map(nameOf),
    failed: tests.filter((test) => test.result().state === 'failed').map(failureOf)[0],
    broken: testModules.filter((module) => module.errors().length > 0).map(({ moduleId }) => moduleId),
  };
}

const nameOf = (test: TestCase): TestName => ({
  path: relative(process.cwd(), test.module.moduleId),
  name: titlesOf(test).join(' '),
});

const failureOf = (test: TestCase): FailedTest => ({ ...nameOf(test), message: messageOf(test.result().errors?.[0]) });

/** With its cause, because only that says that a poll has timed out. */
const messageOf = (
  error: { readonly message: string; readonly cause?: { readonly message?: string } | undefined } | undefined,
): string => [error, error?.cause].flatMap((each) => each?.message?.split('\n')[0]?.slice(0, 160) ?? []).join(' · ');

const titlesOf = ({ parent, name }: Pick<TestCase, 'parent' | 'name'>): readonly string[] =>
  parent.type === 'module' ? [name] : [...titlesOf(parent), name];

process.on('message', (request: RunRequest) => void run(request).then((result) => process.send?.(result)));
process.on('disconnect', () => process.kill(0, 'SIGKILL'));
