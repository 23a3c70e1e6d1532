import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { rolldown } from 'rolldown';
import type ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { document, linksOf, resolved } from '../docs/markdown.ts';
import { closingServer } from '../runtimes/closing-server.ts';
import { temporaryDirectory } from '../support/directory.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const run = promisify(execFile);

/** A project that has the packed package, and beside it the dependencies that are installed here. */
const project = temporaryDirectory({ removedBy: afterAll }).path;
const files = new Set<string>();

beforeAll(async () => {
  const { stdout } = await run('npm', ['pack', '--ignore-scripts', '--json', '--pack-destination', project], {
    cwd: root,
  });
  const packed: unknown = JSON.parse(stdout);
  for (const { filename, files: listed } of tarballs(packed)) {
    for (const { path } of listed) files.add(path);
    await run('tar', ['-xzf', filename], { cwd: project });
  }
  await mkdir(join(project, 'node_modules', '.bin'), { recursive: true });
  await symlink('../package', join(project, 'node_modules', 'holdfast'));
  await symlink(join(root, 'node_modules'), join(project, 'package', 'node_modules'));
});

const isPacked = (path: string): boolean =>
  files.has(path) || [...files].some((file) => file.startsWith(`${path.replace(/\/$/, '')}/`));

interface Tarball {
  readonly filename: string;
  readonly files: readonly { readonly path: string }[];
}

/** npm prints a list, or since version 11 an object by name. */
const tarballs = (printed: unknown): readonly Tarball[] =>
  Object.values(typeof printed === 'object' && printed !== null ? printed : {});

const node = async (...args: readonly string[]): Promise<string> =>
  (await run(process.execPath, args, { cwd: project })).stdout.trim();

/** TypeScript 5.6, the oldest that knows the types of our iterators: the checker of packages brings it along. */
const oldest: typeof ts = createRequire(join(root, 'node_modules/@arethetypeswrong/core/package.json'))('typescript');

/** The errors of the compiler in this file of the project, and in all declarations of the package. */
function typeErrors(file: string, options: ts.CompilerOptions): readonly string[] {
  const program = oldest.createProgram([join(project, file)], {
    noEmit: true,
    strict: true,
    esModuleInterop: true,
    target: oldest.ScriptTarget.ES2022,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
    ...options,
  });
  return program
    .getSourceFiles()
    .filter(({ fileName }) => fileName.startsWith(project) && !fileName.includes('package/node_modules'))
    .flatMap((source) => [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)])
    .concat(program.getOptionsDiagnostics(), program.getGlobalDiagnostics())
    .map(
      ({ file: place, messageText }) => `${place?.fileName}: ${oldest.flattenDiagnosticMessageText(messageText, ' ')}`,
    );
}

/** Uses something of every entry. */
const consumer = `
  import { Holdfast, type LockHandle } from 'holdfast';
  import { createFence, guardedUpdate, type SqlStatement } from 'holdfast/fencing';
  import { Mutex } from 'holdfast/mutex';
  import { createTestCluster, type TestCluster } from 'holdfast/testing';
  import { WebLocks } from 'holdfast/web-locks';
  export const use = async (): Promise<number> => {
    const node = await Holdfast.open({ dataDir: 'data' });
    const handle: LockHandle = await node.acquireLock('x', { timeout: 5 });
    return handle.fencingToken;
  };
  export const cluster: Promise<TestCluster> = createTestCluster({ nodes: 3, time: 'virtual' });
  export const shapes = async (): Promise<number> => {
    const node = (await cluster).node('a');
    const statement: SqlStatement = guardedUpdate({ dialect: 'sqlite', table: 't', set: {}, where: { id: 1 }, token: 1 });
    createFence().admit(statement.text, 1);
    await new Mutex(node, 'x').runExclusive((handle) => handle.isHeld);
    return new WebLocks(node).request('x', async (lock) => lock?.fencingToken ?? 0);
  };`;

describe('the package', () => {
  it('can be imported, and acquires a lock', async () => {
    const script = `
      import { Holdfast } from 'holdfast';
      const node = await Holdfast.open({ dataDir: ${JSON.stringify(join(project, 'data'))} });
      const handle = await node.acquireLock('x');
      console.log(handle.fencingToken > 2 ** 40, handle.isHeld);
      await node.close();`;

    expect(await node('--input-type=module', '-e', script)).toBe('true true');
  });

  it('provides a test cluster for unit tests', async () => {
    const script = `
      import { HoldfastNode } from 'holdfast';
      import { createTestCluster } from 'holdfast/testing';
      const cluster = await createTestCluster();
      const handle = await cluster.node('a').acquireLock('x');
      console.log(handle.fencingToken, handle.isHeld, cluster.node('a') instanceof HoldfastNode);
      await cluster.close();`;

    expect(await node('--input-type=module', '-e', script)).toBe('1 true true');
  });

  it('provides the Mutex and Web Locks facades', async () => {
    const script = `
      import { Mutex } from 'holdfast/mutex';
      import { createTestCluster } from 'holdfast/testing';
      import { WebLocks } from 'holdfast/web-locks';
      const cluster = await createTestCluster({ nodes: 1 });
      const mode = await new WebLocks(cluster.node('a')).request('x', (lock) => lock.mode);
      console.log(mode, await new Mutex(cluster.node('a'), 'x').runExclusive(() => 'ran'));
      await cluster.close();`;

    expect(await node('--input-type=module', '-e', script)).toBe('exclusive ran');
  });

  it('provides a fence that depends only on the error classes', async () => {
    const built = join(project, 'package', 'dist');
    for (const file of ['src/fencing/index.js', 'chunks/token.js', 'chunks/errors.js']) {
      await cp(join(built, file), join(project, 'alone', file));
    }
    await writeFile(join(project, 'alone', 'package.json'), '{ "type": "module" }');
    const script = `
      import { createFence } from './alone/src/fencing/index.js';
      createFence().admit('x', 1);
      console.log('admitted');`;

    expect(await node('--input-type=module', '-e', script)).toBe('admitted');
  });

  it('can be required, and has the same classes then as when it is imported', async () => {
    const script = `
      const { Holdfast, LockError } = require('holdfast');
      import('holdfast').then((imported) => console.log(typeof Holdfast.open, LockError === imported.LockError));`;

    expect(await node('--input-type=commonjs', '-e', script)).toBe('function true');
  });

  it('exports the same names from every entry where require() cannot load ES modules, as under Jest', async () => {
    const script = `
      const entries = Object.keys(require('holdfast/package.json').exports).map((path) => 'holdfast' + path.slice(1));
      // The installed version of NestJS is an ES module itself. The tests in runtimes/ load that entry.
      for (const entry of entries.filter((name) => !/nestjs|json/.test(name))) {
        import(entry).then((imported) => {
          const required = Object.keys(require(entry)).sort().join();
          console.log(require.resolve(entry).endsWith('.cjs') && required === Object.keys(imported).sort().join());
        });
      }`;

    const printed = await node('--no-experimental-require-module', '--input-type=commonjs', '-e', script);

    expect(new Set(printed.split('\n'))).toEqual(new Set(['true']));
  });

  it('gives Bun 1.3 no second copy, although it lacks the condition module-sync', async () => {
    const script = `
      for (const path of Object.keys(require('holdfast/package.json').exports)) {
        console.log(require.resolve('holdfast' + path.slice(1)).endsWith('.cjs'));
      }`;
    const asBun = ['--no-experimental-require-module', '--conditions=bun'];

    const printed = await node(...asBun, '--input-type=commonjs', '-e', script);

    expect(new Set(printed.split('\n'))).toEqual(new Set(['false']));
  });

  it('is bundled once into a program that both imports and requires it', async () => {
    const program = `
      import { LockError } from 'holdfast';
      console.log(LockError === require('holdfast').LockError);`;
    await writeFile(join(project, 'mixed.js'), program);
    const bundle = await rolldown({ input: join(project, 'mixed.js'), platform: 'node' });
    await bundle.write({ dir: join(project, 'bundled'), format: 'cjs', codeSplitting: false });

    expect(await node(join(project, 'bundled', 'mixed.js'))).toBe('true');
  });

  it('can be bundled with a program that connects, as for a serverless function', async () => {
    await using server = await closingServer();
    const program = `
      import { Holdfast } from 'holdfast';
      Holdfast.connect({ endpoints: ['${server.address}'], readyTimeout: 200 }).catch(({ code }) => console.log(code));`;
    await writeFile(join(project, 'function.mjs'), program);
    const bundle = await rolldown({ input: join(project, 'function.mjs'), platform: 'node' });
    await bundle.write({ dir: join(project, 'bundled'), format: 'cjs', codeSplitting: false });

    expect(await node(join(project, 'bundled', 'function.js'))).toBe('CONNECTION');
  });

  it('says why a node cannot start in a bundle that has no package beside it', async () => {
    const program = `
      import { Holdfast } from 'holdfast';
      Holdfast.open({ dataDir: 'unused' }).catch(({ message }) => console.log(message));`;
    await writeFile(join(project, 'embedding.mjs'), program);
    using elsewhere = temporaryDirectory();
    const bundle = await rolldown({ input: join(project, 'embedding.mjs'), platform: 'node', external: ['level'] });
    await bundle.write({ dir: elsewhere.path, format: 'cjs' });

    expect(await node(join(elsewhere.path, 'embedding.js'))).toContain("cannot be loaded: Cannot find module 'level'");
  });

  it('requires Node.js 26', () => {
    const { engines } = JSON.parse(readFileSync(join(project, 'package', 'package.json'), 'utf8'));

    expect(engines).toEqual({ node: '>=26' });
  });

  it('has a program that prints its version', async () => {
    const { version } = JSON.parse(await node('-p', "JSON.stringify(require('holdfast/package.json'))"));

    expect(await node(join('node_modules', 'holdfast', 'dist', 'src', 'cli', 'main.js'), '--version')).toBe(version);
  });

  // `npm run verify` looks for the types as every kind of importer does.
  it('has types for every entry point that compile as ESM, and as CommonJS with NestJS defaults', async () => {
    await Promise.all(['consumer.mts', 'consumer.ts'].map((file) => writeFile(join(project, file), consumer)));
    const { NodeNext, CommonJS } = oldest.ModuleKind;

    expect(
      typeErrors('consumer.mts', { module: NodeNext, moduleResolution: oldest.ModuleResolutionKind.NodeNext }),
    ).toEqual([]);
    expect(typeErrors('consumer.ts', { module: CommonJS })).toEqual([]);
  }, 60_000);

  it('loads and declares nothing that is not among its dependencies', async () => {
    const built = [...files].filter((path) => /^dist\/.*\.(js|d\.ts)$/.test(path));
    const { dependencies, peerDependencies } = JSON.parse(await readFile(join(root, 'package.json'), 'utf8'));
    const texts = await Promise.all(built.map((path) => readFile(join(project, 'package', path), 'utf8')));
    // The examples in comments have imports, too.
    const sources = texts.map((text) => text.replace(/^\s*\*.*$/gm, ''));
    const imported = sources.flatMap((text) => [
      ...text.matchAll(/^(?:import|export)\b[^'"=]* from ['"]([^.'"][^'"]*)['"];$/gm),
    ]);
    const packageOf = (path: string): string => path.split('/', path.startsWith('@') ? 2 : 1).join('/');
    const names = new Set(imported.map(([, path = '']) => packageOf(path)).filter((name) => !name.startsWith('node:')));

    expect([...names].sort()).toEqual(Object.keys({ ...dependencies, ...peerDependencies }).sort());
  });

  it('contains what its users need, and nothing else', () => {
    const wanted = [
      'README.md',
      'LICENSE',
      'CHANGELOG.md',
      'SECURITY.md',
      'docs/backup.md',
      'dist/src/index.d.ts',
      'dist/THIRD-PARTY-LICENSES.txt',
    ];

    expect([...files]).toEqual(expect.arrayContaining(wanted));
    expect(
      [...files].filter((path) =>
        /^(test|bench|dist\/unbundled|\.ci|\.bench)\/|tsbuildinfo|tsconfig|\.ts\.map$|^(src|raft|storage)\/.*\.ts$/.test(
          path,
        ),
      ),
    ).toEqual([]);
  });

  it('contains the target of every link in its documents', () => {
    const documents = [...files].filter((path) => path.endsWith('.md')).map(document);
    const broken = documents.flatMap((from) =>
      linksOf(from)
        .map((link) => resolved(from, link))
        .filter((target) => !isPacked(target))
        .map((target) => `${from.path} -> ${target}`),
    );

    expect(documents.length).toBeGreaterThan(20);
    expect(broken).toEqual([]);
  });

  it('contains only the declarations that its entry points need', () => {
    const declarations = [...files].filter((path) => path.endsWith('.d.ts'));
    const referred = declarations.flatMap((path) => {
      const text = readFileSync(`${root}/${path}`, 'utf8');
      return [...text.matchAll(/\b(?:from |import\()'(\.[^']+)\.[jt]s'/g)].map(([, to]) =>
        posix.join(posix.dirname(path), `${to}.d.ts`),
      );
    });
    const { exports } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8'));
    const entries = Object.values<{ readonly types?: string }>(exports).flatMap(({ types }) => types?.slice(2) ?? []);

    expect(declarations.sort()).toEqual([...new Set([...entries, ...referred])].sort());
  });

  it('names the sources in stack traces with --enable-source-maps', async () => {
    const script = `
      import { createFence } from 'holdfast/fencing';
      try { createFence().admit('x', 'no token'); } catch ({ stack }) { console.log(stack); }`;

    expect(await node('--enable-source-maps', '--input-type=module', '-e', script)).toMatch(/fencing.token\.ts:\d+/);
  });
});

/** Opens a node with a thread, and prints whether it grants a lock, or why it does not open. */
const withThread = (dataDir: string): string => `
  import { Holdfast } from 'holdfast';
  Holdfast.open({ dataDir: ${JSON.stringify(dataDir)}, thread: true }).then(
    async (node) => {
      console.log((await node.acquireLock('x')).isHeld);
      await node.close();
    },
    ({ name, message }) => console.log(name + ': ' + message),
  );`;

/** A project with a copy of the built package, so that a test can change it. Returns the folder `dist` of that copy. */
async function copyInto(folder: string): Promise<string> {
  const copy = join(folder, 'node_modules', 'holdfast');
  const filter = (path: string): boolean => !/\.(map|ts|cjs)$/.test(path);
  for (const part of ['package.json', 'dist']) {
    await cp(join(project, 'package', part), join(copy, part), { recursive: true, filter });
  }
  await symlink(join(root, 'node_modules'), join(copy, 'node_modules'));
  await writeFile(join(folder, 'main.mjs'), withThread(join(folder, 'data')));
  return join(copy, 'dist');
}

describe('the option thread', () => {
  const remedy = 'install the package holdfast beside the application, and mark it as external in a bundler';

  it('works with --input-type, and runs no preloaded module a second time', async () => {
    await writeFile(join(project, 'required.cjs'), "require('node:fs').writeSync(1, 'required ');");
    await writeFile(join(project, 'imported.mjs'), "(await import('node:fs')).writeSync(1, 'imported ');");
    const args = ['--import', './imported.mjs', '--input-type=module', '-e', withThread(join(project, 'preloaded'))];
    const env = { ...process.env, NODE_OPTIONS: '--require ./required.cjs --max-old-space-size=500' };

    const { stdout } = await run(process.execPath, args, { cwd: project, env });

    expect(stdout).toBe('required imported true\n');
  });

  it('gives the thread the order of addresses and the ban on native modules that the process has', async () => {
    await using server = await closingServer();
    using folder = temporaryDirectory();
    const program = `
      import { getDefaultResultOrder } from 'node:dns';
      try { process.dlopen({}, 'none'); } catch ({ code }) { throw new Error(getDefaultResultOrder() + ' ' + code); }`;
    await writeFile(join(await copyInto(folder.path), 'src/host/thread/worker/main.js'), program);
    const script = `
      import { Holdfast } from 'holdfast';
      await Holdfast.connect({ endpoints: ['${server.address}'], thread: true }).catch(({ message }) => console.log(message));`;
    await writeFile(join(folder.path, 'main.mjs'), script);

    const printed = await node('--dns-result-order', 'ipv4first', '--no-addons', join(folder.path, 'main.mjs'));

    expect(printed).toContain('(ipv4first ERR_DLOPEN_DISABLED)');
  });

  it('works in a bundle beside the installed package, and says what to do without that', async () => {
    using folder = temporaryDirectory();
    await writeFile(join(project, 'threaded.mjs'), withThread(join(folder.path, 'data')));
    const bundle = await rolldown({ input: join(project, 'threaded.mjs'), platform: 'node', external: ['level'] });
    await bundle.write({ dir: folder.path, format: 'cjs' });

    const alone = await node(join(folder.path, 'threaded.js'));
    await mkdir(join(folder.path, 'node_modules'));
    await symlink(join(project, 'package'), join(folder.path, 'node_modules', 'holdfast'));
    await symlink(join(root, 'node_modules', 'level'), join(folder.path, 'node_modules', 'level'));

    expect(alone).toMatch(new RegExp(`^BackendError: the thread cannot start \\(Cannot find module .*${remedy}`));
    expect(await node(join(folder.path, 'threaded.js'))).toBe('true');
  });

  it.for([
    ['the program of the thread', 'src/host/thread/worker/main.js', `the thread cannot start .*${remedy}`],
    ['a module that only the thread loads', 'chunks/embedded.js', 'the store cannot be loaded: .*embedded'],
    ['the module that locks the directory', 'chunks/store-lock.js', 'the store cannot be loaded: .*store-lock'],
  ] as const)('rejects with a BackendError, and lets the process end, if %s is missing', async ([, file, text]) => {
    using folder = temporaryDirectory();
    await rm(join(await copyInto(folder.path), file));

    expect(await node(join(folder.path, 'main.mjs'))).toMatch(new RegExp(`^BackendError: ${text}`));
  });

  it('loads no gRPC in the thread of the application, and no LevelDB there for a client', async () => {
    await using server = await closingServer();
    const script = `
      import { createRequire } from 'node:module';
      import { Holdfast } from 'holdfast';
      const { cache } = createRequire(import.meta.url);
      const loaded = () => ['grpc-js', 'msgpackr', 'classic-level'].filter((name) => Object.keys(cache).join().includes(name));
      await Holdfast.open({ join: 'auto', thread: true }).catch(() => undefined);
      await Holdfast.connect({ endpoints: ['${server.address}'], readyTimeout: 1, thread: true }).catch(() => undefined);
      console.log('client:', ...loaded());
      await (await Holdfast.open({ dataDir: 'light', listen: '127.0.0.1:0', thread: true })).close();
      console.log('node:', ...loaded());`;

    expect(await node('--input-type=module', '-e', script)).toBe('client:\nnode: classic-level');
  });
});
