import { defineConfig } from 'vitest/config';

/** The examples, deployment files and terminal sessions of the documentation, each in processes of its own. */
const examples = ['api/examples', 'adapters/nestjs-example', 'docs/code', 'deploy/kubernetes', 'e2e/terminal-sessions'];

/** Long runs of what other tests cover in short ones. `.ci/run` and `npm run test:all` run them. */
const scenarios = ['test/**/scenarios/**/*.test.ts', ...examples.map((name) => `test/${name}.test.ts`)];

/** With this variable set, Node.js parses all its certificates at each start, which takes a tenth of a second. */
const env = { NODE_EXTRA_CA_CERTS: '' };

/** Tests that start processes. They begin while the last of the others run. */
const slow = ['test/e2e/**/*.test.ts'];

/** These tests wait for clocks and other processes, so more of them run than there are processors. */
const processes = { env, maxWorkers: 4, testTimeout: 180_000, hookTimeout: 60_000 };

/** Tests of the sources, the package and the tools of this repository. `npm run verify` runs them. */
const repository = ['repo', 'package', 'mutants', 'bench', 'chaos'].map((folder) => `test/${folder}/**/*.test.ts`);

export default defineConfig({
  test: {
    pool: 'forks',
    // Files share the modules that they test, which keep no state but counters: loading them anew takes half a minute.
    isolate: false,
    // Simulations create many short-lived objects. With V8's default they take a tenth more processor time.
    // Most tests are so short that inlining costs the compiler more time than it saves.
    execArgv: ['--min-semi-space-size=16', '--max-semi-space-size=32', '--no-turbo-inlining'],
    // The built package is loaded as its users load it.
    server: { deps: { external: [/\/dist\//] } },
    projects: [
      {
        extends: true,
        test: {
          name: 'fast',
          env,
          maxWorkers: 4,
          include: ['test/**/*.test.ts'],
          exclude: [...slow, ...scenarios, ...repository],
          testTimeout: 20_000,
          hookTimeout: 20_000,
        },
      },
      {
        extends: true,
        test: {
          ...processes,
          name: 'slow',
          include: slow,
          exclude: scenarios,
        },
      },
      {
        extends: true,
        test: {
          ...processes,
          name: 'scenarios',
          include: scenarios,
        },
      },
      {
        extends: true,
        test: {
          name: 'repository',
          maxWorkers: 3,
          include: repository,
          exclude: scenarios,
          testTimeout: 60_000,
          hookTimeout: 60_000,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
});
