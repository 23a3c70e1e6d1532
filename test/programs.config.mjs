import { readdirSync, rmSync } from 'node:fs';
import { defineConfig } from 'rolldown';

/** The programs for developers: `npm run search`, `sim`, `combinations`, `mutants`, `chaos`, `fuzz` and `bench`, and the processes that they start. */
const programs = [
  'test/support/ports',
  'test/search/main',
  'test/search/seed-worker/main',
  'test/search/test-worker/main',
  'test/mutants/main',
  'test/mutants/runner/main',
  'test/chaos/main',
  'test/chaos/scenario',
  'test/chaos/child/main',
  'test/chaos/child/thread/main',
  'test/last-release/main',
  'test/side-by-side/main',
  'test/fuzz/main',
  'test/fuzz/worker/main',
  'bench/main',
  'bench/load-generator/main',
  'bench/guard/main',
  'bench/scaling/main',
  'bench/clients/generator/main',
  'bench/sick/case/main',
  'bench/sick/host/main',
  'bench/soak/process/main',
  'bench/table/replicas/main',
  'bench/table/throttle/main',
];

/** No file imports these lists: `test/mutants/catalogue.ts` finds them in its folder. */
const mutantLists = readdirSync(new URL('mutants', import.meta.url), { recursive: true })
  .filter((path) => path.endsWith('-mutants.ts'))
  .map((path) => `test/mutants/${path.replaceAll('\\', '/').slice(0, -'.ts'.length)}`);

const remove = (path) => rmSync(new URL(`../.programs/${path}`, import.meta.url), { recursive: true, force: true });

/** Translates them file by file into `.programs/`, without a check of the types, which `tsc -p test` does. */
export default defineConfig({
  input: Object.fromEntries([...programs, ...mutantLists].map((program) => [program, `${program}.ts`])),
  platform: 'node',
  // All packages, but the helpers for `using` are written into the files. Resolved paths are tested too, such as `C:\a.ts`.
  external: /^(?!@oxc-project\/|[A-Za-z]:)[^./\\\0]/,
  transform: { target: 'node26' },
  plugins: [
    {
      name: 'clean',
      // The catalogue would still find a list that has been renamed.
      buildStart: () => ['sources', 'test/mutants'].forEach(remove),
    },
  ],
  output: { dir: '.programs', format: 'esm', preserveModules: true, preserveModulesRoot: '.', sourcemap: true },
});
