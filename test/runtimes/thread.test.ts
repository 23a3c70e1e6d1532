import { execFile } from 'node:child_process';
import { cp, mkdir, readFile, realpath, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { closingServer } from './closing-server.ts';
import { project } from './install.ts';
import { Process } from './process.ts';
import { bun, deno, nodeJs, offline, type Runtime } from './runtimes.ts';

const installed = join(project, 'node_modules', 'holdfast');

/** What `project/thread.mjs` prints if the option works. */
const working = {
  isHeld: true,
  isMeasured: true,
  isStatusCurrent: true,
  forcedEnd: { code: 'BACKEND', isHeld: false, hasTokenRisen: true },
};

/** Runs a program with an empty folder of its own. Rejects unless it ends by itself with the code 0. */
async function outputOf(
  runtime: Runtime,
  args: readonly string[],
  { cwd = project, variables = {} }: { readonly cwd?: string; readonly variables?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  using folder = temporaryDirectory();
  const env = { ...process.env, ...offline, ...variables, FOLDER: folder.path };
  const options = { cwd, env, timeout: 150_000, killSignal: 'SIGKILL' } as const;
  return (await promisify(execFile)(runtime.program, [...runtime.flags, ...args], options)).stdout.trim();
}

/** What a run of `project/thread-refusals.mjs` prints, and how often its client has connected. */
async function refusalsOf(runtime: Runtime, args: readonly string[], NODE_OPTIONS = ''): Promise<object> {
  await using server = await closingServer();
  const printed = await outputOf(runtime, args, { variables: { NODE_OPTIONS, ENDPOINT: server.address } });
  return { ...JSON.parse(printed), connections: server.connections() };
}

describe('the option thread', () => {
  it.for([nodeJs, bun])('is safe on $name: exit waits for the disk, and ports keep their order', async (runtime) => {
    const properties = JSON.parse(await outputOf(runtime, ['thread-properties.mjs']));

    expect(properties).toEqual({ exitWaits: { file: true, leveldb: true, innerThread: true }, readsInOrder: true });
  });

  it.for([nodeJs, bun])('keeps locks through a block on $name, and loses them with the thread', async (runtime) => {
    expect(JSON.parse(await outputOf(runtime, ['thread.mjs']))).toEqual(working);
  });

  it('does so in a worker thread of a worker of node:cluster', async () => {
    expect(JSON.parse(await outputOf(nodeJs, ['nested.mjs']))).toEqual(working);
  });

  it("does so with Yarn Plug'n'Play", async () => {
    using folder = temporaryDirectory();
    const cwd = await yarnProjectIn(folder.path);
    const yarn = join(project, 'node_modules', '@yarnpkg', 'cli-dist', 'bin', 'yarn.js');
    const variables = {
      YARN_ENABLE_NETWORK: '0',
      YARN_ENABLE_TELEMETRY: '0',
      YARN_ENABLE_IMMUTABLE_INSTALLS: '0',
      YARN_GLOBAL_FOLDER: join(folder.path, 'cache'),
    };

    await outputOf(nodeJs, [yarn, 'install'], { cwd, variables });

    expect(JSON.parse(await outputOf(nodeJs, [yarn, 'node', 'thread.mjs'], { cwd, variables }))).toEqual(working);
  });

  it.for([nodeJs, bun])('grants locks on $name while the thread pool is occupied', async (runtime) => {
    expect(await outputOf(runtime, ['busy-pool.mjs'])).toBe('true');
  });

  it('is refused on Deno for nodes and clients, before the data directory is created', async () => {
    const refusal = expect.stringMatching(
      /^BackendError: the thread cannot start: Deno .*leave out the option thread$/,
    );

    const seen = await refusalsOf(deno, ['thread-refusals.mjs']);

    expect(seen).toEqual({ node: refusal, client: refusal, files: [], connections: 0 });
  });

  it('is refused on a Bun before 1.5', async () => {
    const asOldBun = "process.versions.bun = '1.3.14'; import('./thread-refusals.mjs');";
    const refusal = expect.stringMatching(/^BackendError: the thread cannot start: .*use Bun 1.5 or newer/);

    const seen = await refusalsOf(nodeJs, ['-e', asOldBun]);

    expect(seen).toEqual({ node: refusal, client: refusal, files: [], connections: 0 });
  });
});

it.for([
  { kind: 'without a thread', thread: false, flags: [] },
  { kind: 'with a thread', thread: true, flags: ['--allow-worker'] },
])(
  'under the permission model, a client $kind takes a lock with the flags of the manual',
  async ({ thread, flags }) => {
    using directory = temporaryDirectory();
    await using node = await Holdfast.open({ dataDir: directory.path, listen: '127.0.0.1:0' });
    // The dependencies of Holdfast are links into the repository.
    const packages = [join(project, 'node_modules'), fileURLToPath(new URL('../../node_modules', import.meta.url))];
    const allowed = ['--allow-net', ...packages.map((path) => `--allow-fs-read=${path}`), ...flags];
    const options = { endpoints: [node.status().members[0]?.address], thread };
    const client = new Process({ ...nodeJs, flags: ['--permission', ...allowed] }, 'connect', options);

    const token = await client.ask('hold job');

    expect((await node.inspect('job')).holders).toMatchObject([{ token }]);
    expect(await client.close()).toMatchObject({ code: 0 });
  },
);

describe('under the permission model, a thread', () => {
  const flags = ['--permission', '--allow-fs-read=*'];

  it('names the flag that it needs', async () => {
    const refusal = expect.stringMatching(/^BackendError: the thread cannot start .*Node.js with --allow-worker/);

    const seen = await refusalsOf(nodeJs, [...flags, 'thread-refusals.mjs']);

    expect(seen).toEqual({ node: refusal, client: refusal, files: [], connections: 0 });
  });

  it.for([
    { place: 'on the command line', args: [...flags, '--allow-worker'], NODE_OPTIONS: '' },
    { place: 'in NODE_OPTIONS', args: [], NODE_OPTIONS: [...flags, '--allow-worker'].join(' ') },
  ])('is denied what the flags $place deny the process', async ({ args, NODE_OPTIONS }) => {
    const script = ['--input-type=module', '-e', "import './thread-refusals.mjs';"];

    const seen = await refusalsOf(nodeJs, [...args, ...script], NODE_OPTIONS);

    expect(seen).toEqual({
      node: expect.stringMatching(/^BackendError: the store cannot be loaded/),
      client: expect.stringMatching(/^ConnectionError: .*--allow-net/),
      files: [],
      connections: 0,
    });
  });
});

/** Writes a project for Yarn, which puts Holdfast into a zip file. Its dependencies are links, so nothing is downloaded. */
async function yarnProjectIn(folder: string): Promise<string> {
  const [copy, user] = [join(folder, 'holdfast'), join(folder, 'user')];
  const { name, version, type, exports, dependencies } = JSON.parse(
    await readFile(`${installed}/package.json`, 'utf8'),
  );
  for (const each of Object.keys(dependencies)) {
    dependencies[each] = `link:${await realpath(join(installed, 'node_modules', each))}`;
  }
  const filter = (path: string): boolean => !/\.(map|ts|cjs)$/.test(path);
  await cp(join(installed, 'dist'), join(copy, 'dist'), { recursive: true, filter });
  await writeFile(join(copy, 'package.json'), JSON.stringify({ name, version, type, exports, dependencies }));
  await mkdir(user);
  await cp(join(project, 'thread.mjs'), join(user, 'thread.mjs'));
  await writeFile(join(user, 'package.json'), JSON.stringify({ dependencies: { holdfast: 'file:../holdfast' } }));
  await writeFile(join(user, 'yarn.lock'), '');
  return user;
}
