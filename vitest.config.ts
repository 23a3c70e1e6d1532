import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { pollMsMax } from './test/support/waiting.ts';

/** Patterns for the test files with these names below `test/`. */
const tests = (...names: readonly string[]): string[] => names.map((name) => `test/${name}.test.ts`);

/**
 * The tests in these folders compute without pause, and depend on no real clock. They fill the processors, so they never run
 * beside tests in real time.
 */
const deterministicFolders = [
  'raft',
  'table',
  'node',
  'session',
  'client',
  'thread',
  'diagnosis',
  'config',
  'api/election',
  'api/partitions',
  'api/single-flight',
  'storage/simulation',
  'sim',
  'linearizability',
  'combinations',
  'models',
  'fuzz',
];

/** Also single files in folders that have tests in real time. */
const shortDeterministic = tests(
  `{${deterministicFolders}}/**/*`,
  'api/accepted-arguments',
  'backup/{clients,format,lines,nodes,waiting}',
  'docs/*',
  'security/{denied-requests,message-permissions}',
  'server/!(client-protocol|large-crowd)',
  'storage/consistency/{large-sectors,oracle,pairs,segments}',
  'storage/{damage,leveldb/table-damage}',
  'testing/!(conformance|hazards|test-cluster)',
  'transport/{codec/codec,bulk/compact-frames}',
);

const longDeterministic = tests(
  `{${deterministicFolders}}/**/scenarios/**/*`,
  'host/auto-join/scenarios/platform',
  'linearizability/long*',
  'server/scenarios/*',
  'storage/scenarios/!(other-users|second-open)',
);

const longRealTime = tests(
  '**/scenarios/**/*',
  // The examples, deployment files and terminal sessions of the documentation, each in processes of its own.
  '{api/examples,adapters/nestjs-example,docs/code,deploy/kubernetes,e2e/terminal-sessions}',
);

/** Scenarios with so many processes that they starve beside other tests, and then lose sessions. */
const fleets = tests('e2e/scenarios/{platform,joining,upgrade}');

/** Short runs of the benchmarks, which take all the processor time that they can get. */
const benchmarks = tests('bench/**/*');

/** Tests of the sources and the package. */
const repository = tests('{repo,package,api-surface,mutants}/**/*');

/** Tests of our tools, and of the recorded output of commands. They start processes. */
const tools = tests('{chaos,search,support}/**/*', 'e2e/json-output');

/** The packed package on other runtimes and under Jest, which these tests download. */
const runtimes = tests('runtimes/*');

const processors = Math.min(availableParallelism(), 4);

/** For the projects of `npm test`. */
const short = { testTimeout: 90_000, setupFiles: ['test/time-limits.ts'] };

/** With this variable set, Node.js parses all its certificates at each start, which takes a tenth of a second. */
const env = { NODE_EXTRA_CA_CERTS: '' };

/**
 * A file belongs to the first project that includes it. Projects run by their `order`, and together if it is the same.
 * Tests in real time mostly wait, so more of them can run than there are processors.
 */
const projects = [
  { name: 'long-deterministic', order: 3, include: longDeterministic, maxWorkers: processors, env },
  { name: 'long-fleets', order: 6, include: fleets, maxWorkers: 2, env },
  { name: 'benchmarks', order: 8, include: benchmarks, maxWorkers: 2, env },
  { name: 'long-real-time', order: 5, include: longRealTime, maxWorkers: 3, env },
  { name: 'tools', order: 5, include: tools, maxWorkers: 3, env },
  { name: 'repository', order: 1, include: repository, maxWorkers: processors },
  { name: 'runtimes', order: 7, include: runtimes, maxWorkers: 2, env, globalSetup: ['test/runtimes/install.ts'] },
  { name: 'short-deterministic', order: 2, include: shortDeterministic, maxWorkers: processors, env, ...short },
  { name: 'short-real-time', order: 4, include: tests('**/*'), maxWorkers: 4, env, ...short },
].map(
  ({ order, ...project }, at, all): TestProjectInlineConfiguration => ({
    extends: true,
    test: { ...project, exclude: all.slice(0, at).flatMap(({ include }) => include), sequence: { groupOrder: order } },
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
    setupFiles: ['test/leftover-processes.ts', 'test/seed.ts'],
    runner: 'test/tidy-runner.ts',
    // These limits only end tests that hang. A busy machine can be several times slower than an idle one.
    testTimeout: 180_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: pollMsMax } },
    projects,
  },
});
