import type { Mutant } from '../mutant.ts';

const lockArguments = { in: 'splitWords', killer: { tests: ['test/e2e/cli/lock-arguments.test.ts'] } };
const scopes = { tests: ['test/testing/hazards.long.test.ts', 'test/api/locks/composite.test.ts'] };

/** Bugs of the program, and of what runs while something is held. */
export const cliMutants: readonly Mutant[] = [
  {
    ...lockArguments,
    id: 'cli-last-dashes',
    guard: 'the first dashes end the names; later ones belong to the command',
    find: "argv.indexOf('--')",
    plant: "argv.lastIndexOf('--')",
  },
  {
    ...lockArguments,
    id: 'cli-shared-alone',
    guard: 'several shared locks are shared',
    find: "return { lock: name, mode: 'read' };",
    plant: "return { lock: name, mode: 'write' };",
  },
  {
    ...lockArguments,
    id: 'cli-write-beside',
    guard: 'a write lock is not requested as an exclusive lock, or readers would be let in',
    find: '  if (kind.write === true) return await client.acquireWriteLock(name, options);\n',
    plant: '',
  },
  {
    ...lockArguments,
    id: 'cli-permits-of-many',
    guard: 'as many permits as were asked for are held of each semaphore',
    find: 'createSemaphore(name, kind.semaphore), permits: kind.permits ?? 1 }',
    plant: 'createSemaphore(name, kind.semaphore), permits: 1 }',
  },
  {
    id: 'cli-legacy-code-page',
    guard: 'a configuration file in a legacy code page is refused, not misread',
    in: 'textFileAt',
    find: '{ fatal: true }',
    plant: '{ fatal: false }',
    killer: { tests: ['test/e2e/cli/config-file.test.ts'] },
  },
  {
    id: 'cli-jobs-left',
    guard: 'the jobs of a shell under a lock end before the lock passes on',
    in: 'ForeignGroup',
    find: 'return this.#recent;',
    plant: 'return this.#recent.slice(0, 0);',
    killer: { tests: ['test/e2e/cli/scenarios/lock-command-on-terminal.real.test.ts'] },
  },
  {
    id: 'cli-terminal-unguarded',
    guard: 'a command that has the terminal is ended before its lock can pass on, too',
    in: 'Watchdog',
    find: 'new ForeignGroup(message,',
    plant: "new ForeignGroup({ pid: 0, job: '-' },",
    killer: { tests: ['test/e2e/cli/scenarios/lock-command-on-terminal.real.test.ts'] },
  },
  {
    id: 'use-hides-loss',
    guard: 'a callback that finished without its lock is not reported as a success',
    in: 'runWhileHeld',
    find: 'if (!isHarmless(error)) throw afterEffect(error);',
    plant: 'if (!isHarmless(error)) return result;',
    killer: scopes,
  },
  {
    id: 'use-all-without-options',
    guard: 'several locks for one callback are requested with the given options',
    in: 'Provider',
    find: 'return this.acquireAll(requests, options).then(',
    plant: 'return this.acquireAll(requests).then(',
    killer: { tests: ['test/api/locks/composite.test.ts'] },
  },
  {
    id: 'use-all-unreleased',
    guard: 'several locks for one callback are released when it ends',
    in: 'CompositeHandle',
    find: 'await Promise.allSettled(this.parts.map((part) => part.beginRelease()));',
    plant: 'await Promise.allSettled(this.parts.slice(1).map((part) => part.beginRelease()));',
    killer: { tests: ['test/api/locks/composite.test.ts'] },
  },
  {
    id: 'overridden-data-passed-over',
    guard: 'serve begins no cluster while the directory that a flag or variable overrides has the data of its node',
    in: 'warningOf',
    find: 'if (finding === undefined) {',
    plant: "if (finding !== '') {",
    killer: { tests: ['test/cli/overridden-directory.real.test.ts'] },
  },
  {
    id: 'overridden-unreadable-data-passed-over',
    guard: 'an overridden directory that cannot be read may have the data of the node',
    in: 'memberIdIn',
    find: "codeOf(error) === 'ENOTDIR'",
    plant: "codeOf(error) !== ''",
    killer: { tests: ['test/cli/overridden-directory.real.test.ts'] },
  },
  {
    id: 'overridden-data-of-default-id-passed-over',
    guard: 'without a given id, the data of any node in an overridden directory count',
    in: 'findingIn',
    find: 'owner === undefined || isIdGiven',
    plant: 'owner !== nodeId || isIdGiven',
    killer: { tests: ['test/cli/overridden-directory.real.test.ts'] },
  },
];
