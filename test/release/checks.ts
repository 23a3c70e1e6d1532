import { targetNames as fuzzTargets } from '../fuzz/targets.ts';
import { targets as searchTargets } from '../search/targets.ts';
import type { Check } from './check.ts';
import { containerEngine, glibcOfFuzzer, kubernetesContext, networkNamespaces, program, root } from './needs.ts';
import { variablesOfTests } from './variants.ts';

/** They switch on what CI leaves out. Each test file that reads one of them runs once, with all of them. */
const variants = {
  HOLDFAST_TEST_REPETITIONS: 'all',
  HOLDFAST_TEST_RUNBOOKS: 'all',
  HOLDFAST_TEST_SIZE: 'full',
  HOLDFAST_TEST_ROUNDS: '2',
  HOLDFAST_TEST_MINUTES: '2',
  HOLDFAST_TEST_CLUSTERS: '3',
  HOLDFAST_TEST_PROCESSES: '12',
  HOLDFAST_TEST_FAULTS: '12',
  HOLDFAST_TEST_KILLS: '100',
  HOLDFAST_TEST_CALLS: '1000',
  HOLDFAST_TEST_PAIRS: '1000',
  HOLDFAST_TEST_SESSIONS: '20000',
};

const tests = [...variablesOfTests()];
const testsReading = (...names: readonly string[]): readonly string[] =>
  tests.filter(([, read]) => names.some((name) => read.has(name))).map(([path]) => path);

const byteTests = testsReading('HOLDFAST_TEST_BYTES');
const variantTests = testsReading(...Object.keys(variants)).filter((path) => !byteTests.includes(path));
const vitest = (flags: string, files: readonly string[]): string => `npx vitest run ${flags} ${files.join(' ')}`;

/** The checks of the variants have run the repetitions. */
const searched = searchTargets.map(({ name }) => name).filter((name) => name !== 'repetitions');

const databases = ['psql', 'mariadbd', 'redis-server', 'micromamba'].map(program);

/** All checks of a release, in the order in which they run. */
export const checks: readonly Check[] = [
  {
    name: 'verify',
    about: 'the sources, the package, and its compatibility with the last release',
    command: 'npm run verify',
  },
  {
    name: 'ci',
    about: '.ci/run in a fresh clone; its log names each skipped test',
    command: '.ci/run',
    wants: [root, program('micromamba')],
    needsQuiet: true,
    isInClone: true,
  },
  {
    name: 'last-release',
    about: "the last release's tests against this version",
    command: 'npm run test:last-release',
    needsQuiet: true,
  },
  {
    name: 'side-by-side',
    about: 'this version and the last release with the same callers and faults',
    command: 'npm run test:side-by-side',
  },
  {
    name: 'variants-long',
    about: 'the variants that CI leaves out, in the tiers quick and long',
    command: vitest('--project quick --project long --testTimeout 900000', variantTests),
    variables: variants,
    wants: [program('spin'), program('gcc')],
  },
  {
    name: 'variants-real',
    about: "those in the tier real, with all of the manual's procedures",
    command: vitest('--project real --testTimeout 900000', variantTests),
    variables: variants,
    wants: [root, program('mkfs.ext4'), program('psql'), program('python3')],
    needsQuiet: true,
  },
  {
    name: 'variants-heavy',
    about: 'those in the tier heavy',
    command: vitest('--project heavy --testTimeout 900000', variantTests),
    variables: variants,
    needsQuiet: true,
  },
  {
    name: 'variants-stacks',
    about: 'those in the tier stacks',
    command: vitest('--project stacks', variantTests),
    variables: variants,
    wants: databases,
    needsQuiet: true,
  },
  {
    name: 'stacks-nightly',
    about: 'the recipes that take long to install or build, with their variants',
    command: 'npm run test:stacks-nightly',
    variables: variants,
    wants: databases,
    needsQuiet: true,
  },
  {
    name: 'every-byte',
    about: 'damage to every byte of data directories',
    command: vitest('--disable-console-intercept', byteTests),
    variables: { ...variants, HOLDFAST_TEST_BYTES: 'all' },
  },
  {
    name: 'catch-up',
    about: 'a follower that has missed 50,000 entries',
    command: 'npm run test:catch-up',
    needsQuiet: true,
  },
  {
    name: 'networks',
    about: 'HAProxy, and a round trip of 600 ms',
    command: 'npm run test:networks',
    needs: [program('haproxy')],
    needsQuiet: true,
  },
  {
    name: 'namespaces',
    about: "the chaos tool's network namespaces",
    command: 'npx vitest run test/chaos/namespaces',
    needs: [networkNamespaces],
  },
  {
    name: 'chaos-mutants',
    about: 'the chaos tool finds planted bugs',
    command: 'npm run chaos -- --mutants',
    wants: [root, program('mkfs.ext4')],
    needsQuiet: true,
  },
  {
    name: 'pm2',
    about: 'reloads under PM2 5, 6 and 7',
    command: 'npm run test:pm2 -- 5 6 7',
    needsQuiet: true,
  },
  {
    name: 'docker',
    about: 'the compose files',
    command: 'npm run test:docker',
    needs: [containerEngine],
    needsQuiet: true,
  },
  {
    name: 'kubernetes',
    about: 'the manifests; first give the cluster the images of this commit',
    command: 'npm run test:kubernetes -- --context "$CHECK_CONTEXT"',
    needs: [kubernetesContext, program('kubectl')],
    needsQuiet: true,
  },
  {
    name: 'newest-dependencies',
    about: 'the tiers quick and real without our lock file, which users do not get',
    command: 'npm update --ignore-scripts && npm ls && npm test && npx vitest run --project real',
    wants: [root, program('mkfs.ext4'), program('psql'), program('python3')],
    needsQuiet: true,
    isInClone: true,
  },
  {
    name: 'bench-tests',
    about: 'the tests that run the benchmarks',
    command: 'npm run test:bench',
    needsQuiet: true,
  },
  {
    name: 'bench',
    about: 'the benchmark of locks; its log has the figures',
    command: 'npm run bench',
    needsQuiet: true,
  },
  {
    name: 'search',
    about: 'all simulators and property tests with fresh seeds',
    command: `npm run search -- --minutes "$CHECK_MINUTES" --only ${searched.join(',')}`,
    isOpenEnded: true,
  },
  {
    name: 'fuzz',
    about: 'the fuzzers of our parsers',
    command: `npm ci --prefix test/fuzz/engine &&
      npm run fuzz -- --seconds $((CHECK_MINUTES * 60 / ${fuzzTargets.length})) --node "$CHECK_FUZZ_NODE"`,
    needs: [glibcOfFuzzer],
    isOpenEnded: true,
  },
  {
    name: 'mutants',
    about: 'all mutants, also with the simulator',
    command: 'npm run mutants -- --simulator --jobs 4 --progress "$CHECK_PROGRESS"',
  },
];
