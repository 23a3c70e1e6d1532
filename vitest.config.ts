import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import { pollMsMax } from './test/support/waiting.ts';

const processors = Math.min(availableParallelism(), 4);

const env = {
  // With this variable set, Node.js parses all its certificates at each start, which takes a tenth of a second.
  NODE_EXTRA_CA_CERTS: '',
  // Vitest keeps the value of the shell, and in production a node without members is refused.
  NODE_ENV: 'test',
};

// Simulations create many short-lived objects. With V8's default they take a tenth more processor time.
// All processors are busy, so more threads for garbage collection only add work.
const flagsOfLongTests = ['--single-threaded-gc', '--min-semi-space-size=64', '--max-semi-space-size=64'];
// Other tests are so short that inlining costs the compiler more time than it saves.
const flags = ['--single-threaded-gc', '--min-semi-space-size=16', '--max-semi-space-size=32', '--no-turbo-inlining'];

/** The tests that run the benchmarks. They are a step of a release, and `.ci/run` leaves them out. */
const benchTests = ['test/bench/**/*.{real,heavy}.test.ts'];

const nightlyStacks = ['test/stacks/**/*.nightly.test.ts'];

/** A file of these tiers installs its project in a hook, and two files must not do that at the same time. */
const stackTier = { maxWorkers: 1, env, hookTimeout: 600_000 };

/** The tiers beyond `npm test`. test/README.md says which one a new file belongs to. */
const slowTiers = [
  {
    name: 'long',
    include: ['test/**/*.long.test.ts'],
    maxWorkers: processors,
    execArgv: flagsOfLongTests,
    // `.ci/run` gives this tier a low priority, and its tests the same limit.
    hookTimeout: 900_000,
  },
  // These tests often wait, so more of them can run than there are processors.
  { name: 'real', include: ['test/**/*.real.test.ts'], exclude: benchTests, maxWorkers: 4, env },
  { name: 'heavy', include: ['test/**/*.heavy.test.ts'], exclude: benchTests, maxWorkers: 2, env },
  { name: 'bench', include: benchTests, maxWorkers: 2, env },
  {
    name: 'runtimes',
    include: ['test/runtimes/*.test.ts'],
    maxWorkers: 2,
    env,
    globalSetup: ['test/runtimes/install.ts'],
  },
  { ...stackTier, name: 'stacks', include: ['test/stacks/**/*.test.ts'], exclude: nightlyStacks },
  { ...stackTier, name: 'stacks-nightly', include: nightlyStacks },
];

const quickTier = {
  name: 'quick',
  include: ['test/**/*.test.ts'],
  exclude: slowTiers.flatMap(({ include }) => include),
  maxWorkers: processors + 1,
  env,
};

/** The tiers run one after the other, so that simulations never take the processors from real clusters. */
const projects = [quickTier, ...slowTiers].map(
  (tier, at): TestProjectInlineConfiguration => ({
    extends: true,
    test: { execArgv: flags, ...tier, sequence: { groupOrder: at + 1 } },
  }),
);

/**
 * Vitest calls a getter at each use of an import, and one more for each `index.ts` on the way. Reading the imports once
 * is faster, and equivalent because the sources have no import cycles and export no variables.
 */
const constantImports: Plugin = {
  name: 'constant-imports',
  enforce: 'post',
  transform: {
    filter: { id: ['src/**', 'raft/**', 'storage/**'] },
    handler: (code) => ({
      code: code.replace(
        /^import \{(.+)\} from ("\..+");$/gm,
        (_, names: string, path: string, offset: number) =>
          `import * as module${offset} from ${path}; const {${names.replaceAll(' as ', ': ')}} = module${offset};`,
      ),
      map: null,
    }),
  },
};

export default defineConfig({
  plugins: [constantImports],
  test: {
    pool: 'forks',
    // Files share the modules that they test, which keep no state but counters: loading them anew takes half a minute.
    isolate: false,
    // The built package is loaded as its users load it.
    server: { deps: { external: [/\/dist\//] } },
    setupFiles: ['test/leftover-processes.ts', 'test/seed.ts'],
    runner: 'test/tidy-runner.ts',
    // These limits only end tests that hang. A busy machine can be several times slower than an idle one.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: pollMsMax } },
    projects,
  },
});
