import { defineConfig, type Plugin } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** The examples, deployment files and terminal sessions of the documentation, each in processes of its own. */
const examples = ['api/examples', 'adapters/nestjs-example', 'docs/code', 'deploy/kubernetes', 'e2e/terminal-sessions'];

/** Long runs of what other tests cover in short ones. `.ci/run` and `npm run test:all` run them. */
const scenarios = ['test/**/scenarios/**/*.test.ts', ...examples.map((name) => `test/${name}.test.ts`)];

/** Scenarios with so many processes that they starve beside other tests, and then lose sessions. */
const fleets = ['platform', 'joining', 'upgrade'].map((name) => `test/e2e/scenarios/${name}.test.ts`);

/** With this variable set, Node.js parses all its certificates at each start, which takes a tenth of a second. */
const env = { NODE_EXTRA_CA_CERTS: '' };

/** Many tests wait for clocks and other processes, so more of them run than there are processors. */
const maxWorkers = 4;

/** Tests of the sources, the package and the tools of this repository. `npm run verify` runs them. */
const repository = [
  ...['repo', 'package', 'api-surface', 'mutants', 'bench', 'chaos'].map((folder) => `test/${folder}/**/*.test.ts`),
  'test/support/*.test.ts',
  'test/e2e/json-output.test.ts',
  'test/linearizability/long*.test.ts',
];

/** The packed package on other runtimes and under Jest, which these tests download. `npm run test:runtimes` runs them. */
const runtimes = ['test/runtimes/*.test.ts'];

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

/**
 * In a fresh clone Vitest starts the smallest files last. Small files that call a large suite or start processes would
 * then run alone, so they move forward.
 */
class SlowFilesEarly extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const bySize = await super.sort(files);
    const placeOf = (file: TestSpecification): number => {
      if (/(conformance|\/stores)\.test\.ts$/.test(file.moduleId)) return 0;
      return bySize.indexOf(file) * (/\/test\/(e2e|deploy|storage)\//.test(file.moduleId) ? 0.7 : 1);
    };
    return bySize.toSorted((a, b) => placeOf(a) - placeOf(b));
  }
}

export default defineConfig({
  plugins: [constantImports],
  test: {
    pool: 'forks',
    sequence: { sequencer: SlowFilesEarly },
    // Files share the modules that they test, which keep no state but counters: loading them anew takes half a minute.
    isolate: false,
    // Simulations create many short-lived objects. With V8's default they take a tenth more processor time.
    // Most tests are so short that inlining costs the compiler more time than it saves.
    // All processors are busy, so more threads for garbage collection only add work.
    execArgv: ['--single-threaded-gc', '--min-semi-space-size=16', '--max-semi-space-size=32', '--no-turbo-inlining'],
    // The built package is loaded as its users load it.
    server: { deps: { external: [/\/dist\//] } },
    setupFiles: ['test/leftover-processes.ts'],
    runner: 'test/tidy-runner.ts',
    projects: [
      {
        extends: true,
        test: {
          // Unit and end-to-end tests are one project, because each project compiles and loads the sources anew.
          name: 'product',
          env,
          maxWorkers,
          include: ['test/**/*.test.ts'],
          exclude: [...scenarios, ...repository, ...runtimes],
          // These limits only end tests that hang. A busy machine can be several times slower than an idle one.
          testTimeout: 90_000,
          hookTimeout: 60_000,
          setupFiles: ['test/time-limits.ts'],
        },
      },
      {
        extends: true,
        test: {
          name: 'scenarios',
          env,
          maxWorkers: 2,
          include: scenarios,
          exclude: fleets,
          testTimeout: 180_000,
          hookTimeout: 60_000,
          sequence: { groupOrder: 2 },
        },
      },
      {
        extends: true,
        test: {
          name: 'scenarios-alone',
          env,
          maxWorkers: 1,
          include: fleets,
          testTimeout: 180_000,
          hookTimeout: 60_000,
          sequence: { groupOrder: 3 },
        },
      },
      {
        extends: true,
        test: {
          name: 'repository',
          maxWorkers: 3,
          include: repository,
          exclude: scenarios,
          testTimeout: 180_000,
          hookTimeout: 60_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'runtimes',
          env,
          maxWorkers: 2,
          include: runtimes,
          globalSetup: ['test/runtimes/install.ts'],
          testTimeout: 180_000,
          sequence: { groupOrder: 4 },
        },
      },
    ],
  },
});
