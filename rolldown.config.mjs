import { readFileSync, rmSync } from 'node:fs';
import { defineConfig } from 'rolldown';
import { lazyBuiltins, privateZod, traceableFiles } from './.ci/bundle-plugins.mjs';
import { packOnlyPublicDeclarations } from './.ci/declarations.mjs';

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8');
const { dependencies, peerDependencies, exports } = JSON.parse(read('package.json'));
const packages = Object.keys({ ...dependencies, ...peerDependencies });
const isInstalled = new RegExp(`^(${packages.join('|')})(/|$)`);

/** The entries of `exports` in `package.json`, such as `src/index`. */
const publicEntries = Object.values(exports).flatMap((target) => target.default?.match(/src\/.*(?=\.js$)/) ?? []);

/** The files that packages and programs load. They share chunks, so a class exists once, whatever entries are imported. */
const entries = [
  ...publicEntries,
  'src/cli/main',
  'src/cli/watchdog/main',
  'src/cli/demo/node/main',
  'src/host/thread/worker/main',
  'storage/table/row-thread/main',
];

/**
 * What every program loads that imports the package, in few files, because each file takes time. The thread of a node or
 * client needs `core`, but not `library`. The small groups come first, so programs that need only those stay small.
 */
const groups = [
  {
    name: 'errors',
    test: /(src|storage)\/errors\.ts|src\/(error-identity|error-json|error-parties|platform\/ignored-input)\.ts/,
    priority: 1,
  },
  { name: 'token', test: /src\/fencing\/token\.ts/, priority: 1 },
  // The command line needs these before it knows its command, and `--help` must not load the library.
  {
    name: 'basics',
    test: /src\/(defaults|commands\/dead-after|platform\/(address|own-package|thrown))\.ts/,
    priority: 1,
  },
  { name: 'files', test: /src\/platform\/files\//, priority: 1 },
  {
    name: 'core',
    test: new RegExp(
      [
        'node_modules/zod/',
        'src/(access|commands|gateway|platform)/',
        'src/session/session-liveness.ts',
        'src/metrics/(?!index|prometheus|opentelemetry)',
        'src/host/(contract/|modes/|auto-join/joining-settings)',
        'src/settings.ts',
        'src/transport/(tls/(?!security)|errors)',
      ].join('|'),
    ),
  },
  { name: 'library', test: /src\/(api|session)\// },
  // The parts of the store that run without a node: beside the thread of a node, and in the thread that reads the table.
  { name: 'database', test: /storage\/(directory\/wait-for-lock|format\/chunk|table\/verified-rows)\.ts/ },
];

/** The patterns above are written with `/`, but the bundler names a module by its path on this system. */
const forAnySystem = (group) => ({ ...group, test: (id) => group.test.test(id.replaceAll('\\', '/')) });

/** Packages that are bundled, with the files of their licences. */
const bundled = {
  zod: 'LICENSE',
  'jsonc-parser': 'LICENSE.md',
  'string-width': 'license',
  'get-east-asian-width': 'license',
  'strip-ansi': 'license',
  'ansi-regex': 'license',
};

const inputOf = (names) => Object.fromEntries(names.map((name) => [name, `${name}.ts`]));
const remove = (path) => rmSync(new URL(path, import.meta.url), { recursive: true, force: true });

const common = {
  platform: 'node',
  external: isInstalled,
  // Its CommonJS file loads others in a way that bundlers of users do not understand.
  resolve: { alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' } },
  transform: { target: 'node26' },
  // A module is loaded only by programs that use something of it, whatever else its folder exports.
  treeshake: { moduleSideEffects: false },
};

/** Bundles the sources and a few packages, because Node takes much longer to load several hundred small files. */
const modules = {
  ...common,
  input: inputOf(entries),
  plugins: [
    privateZod,
    lazyBuiltins,
    traceableFiles,
    { name: 'clean', buildStart: () => ['dist/chunks', 'dist/unbundled/sources'].forEach(remove) },
    { name: 'declarations', closeBundle: packOnlyPublicDeclarations },
    {
      name: 'licenses',
      generateBundle() {
        const licences = Object.entries(bundled).map(
          ([name, file]) => `${name}\n\n${read(`node_modules/${name}/${file}`)}`,
        );
        const source = `Parts of these packages are included in these files.\n\n${licences.join('\n\n')}`;
        this.emitFile({ type: 'asset', fileName: 'THIRD-PARTY-LICENSES.txt', source });
      },
    },
  ],
  output: {
    dir: 'dist',
    format: 'esm',
    chunkFileNames: 'chunks/[name].js',
    codeSplitting: { groups: groups.map(forAnySystem) },
    // Editors show the comments of the declarations. Annotations are for the bundlers of users.
    comments: { legal: true, annotation: true, jsdoc: false },
    // Stack traces need the names and lines of the sources, but not their text.
    sourcemap: true,
    sourcemapExcludeSources: true,
  },
};

/**
 * A second copy for Jest, whose own loader runs neither ES modules nor `import()` without a flag of Node.js.
 *
 * A process with both copies would have each class twice. So `exports` in `package.json` offers this one only to a
 * `require` that runs on Node.js (`node-addons`, which bundlers do not set) and cannot load ES modules (no `module-sync`).
 * Bun can load them, but version 1.3 sets `node-addons` without `module-sync`, so it has a condition of its own.
 */
const commonJs = {
  ...common,
  input: inputOf(publicEntries),
  plugins: [privateZod, traceableFiles, { name: 'clean', buildStart: () => remove('dist/commonjs') }],
  output: {
    dir: 'dist/commonjs',
    format: 'cjs',
    entryFileNames: '[name].cjs',
    chunkFileNames: 'chunks/[name].cjs',
    dynamicImportInCjs: false,
    strict: true,
    comments: false,
  },
};

export default defineConfig([modules, commonJs]);
