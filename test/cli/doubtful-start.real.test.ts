import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../src/cli/output/exit-codes.ts';
import { refuseDoubtfulStart } from '../../src/cli/serve/doubtful-start.ts';
import { configFileOf, type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
import { withMarkedVariables } from '../../src/config/index.ts';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';
import { runToEnd, Subprocess } from '../support/subprocess.ts';
import { until } from '../support/waiting.ts';

let folder = '';
beforeEach(() => {
  const before = process.cwd();
  folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  process.chdir(folder);
  return () => process.chdir(before);
});

interface Given {
  readonly flags?: ServeFlags;
  readonly environment?: NodeJS.ProcessEnv;
  readonly file?: string;
}

function startOf({ flags: given, environment = {}, file = '{}' }: Given, more: ServeFlags = {}) {
  const flags = { ...given, ...more, config: 'holdfast.json' };
  writeFileSync(flags.config, file);
  const settings = serveSettings(flags, environment);
  const sources = { flags, environment, file: configFileOf(flags, environment) };
  return { dataDir: settings.dataDir, check: () => refuseDoubtfulStart(settings, sources, []) };
}

describe.each<[Given, string]>([
  [{ flags: { members: 'a=h:1,' } }, '--members has a comma'],
  [{ environment: { HOLDFAST_MEMBERS: 'a=h:1,' } }, 'HOLDFAST_MEMBERS has a comma'],
  [{ file: '{ "members": "a=h:1," }' }, 'members has a comma'],
  [{ environment: { HOLDFAST_MEMBER: 'a=h:1,b=h:2' } }, 'did you mean HOLDFAST_MEMBERS?'],
  [{ environment: { HOLDFAST_DATADIR: 'disk' } }, 'did you mean HOLDFAST_DATA_DIR?'],
  [{ environment: { HOLDFAST_NODE_IP: '10.0.0.1' } }, 'did you mean HOLDFAST_NODE_ID?'],
  [{ environment: { HOLDFAST_NODEID: 'b' }, flags: { members: 'a=h:1' } }, 'did you mean HOLDFAST_NODE_ID?'],
  [{ environment: { HOLDFAST_SEALD: 'true' } }, 'did you mean HOLDFAST_SEALED?'],
  [{ environment: { EMPTY: 'HOLDFAST_JOIN=true' } }, 'HOLDFAST_JOIN is ignored'],
  [{ environment: { HOLDFAST_DATA_DIR: 'd\uFFFDta' } }, 'bytes that are not UTF-8'],
  [{ environment: { HOLDFAST_DATA_DIR: 'data # fast disk' } }, 'has a "#"'],
  [{ file: '{ "ui": false, "ui": false, "dataDir": "x", "dataDir": "y" }' }, '"dataDir" is there twice'],
  [{ file: '{ "members": { "a": "h:1", "a": "h:2" } }' }, '"a" is there twice'],
  [{ flags: { dataDir: '~/old' } }, 'a folder named "~"'],
])('with %j', (given, cause) => {
  beforeEach(() => void mkdirSync(join('~', 'old'), { recursive: true, mode: 0o700 }));

  it('a blank node refuses to begin a cluster', async () => {
    const refusal = { exitCode: exitCodes.usage, message: expect.stringContaining(cause) };

    await expect(startOf(given).check()).rejects.toMatchObject(refusal);
  });

  it('a node starts if it is sealed, joins or has data', async () => {
    await expect(startOf(given, { sealed: true }).check()).resolves.toBeUndefined();
    await expect(startOf(given, { join: 'true', nodeId: 'a' }).check()).resolves.toBeUndefined();
    const { dataDir, check } = startOf(given);
    await (await Holdfast.open({ ...quick, dataDir, nodeId: 'a' })).close();

    await expect(check()).resolves.toBeUndefined();
  });
});

it.each<Given>([
  { environment: { HOLDFAST_VERSION: '1', HOLDFAST_LOGLEVEL: 'debug' } },
  { file: '{ "logLevel": "info", "logLevel": "debug" }' },
  { flags: { members: 'a=h:1,b=h:2,', nodeId: 'a' } },
])('%j says nothing of members or directories, and stops no start', async (given) => {
  await expect(startOf(given).check()).resolves.toBeUndefined();
});

const image = { HOLDFAST_DATA_DIR: 'data' };
const fleet = { join: 'auto', founders: 'a=h:1,b=h:2,c=h:3', nodeId: 'a' };

it.each<Given>([
  { environment: { HOLDFAST_NODE_ID: 'a', HOLDFAST_NODE_IP: '10.0.0.1', HOLDFAST_NODE: 'machine' } },
  { environment: { HOLDFAST_MEMBERS_COUNT: '1' }, flags: { members: 'a=h:1' } },
  { environment: { HOLDFAST_MEMBER: 'a' }, file: '{ "members": "a=h:1" }' },
  { environment: { HOLDFAST_CONFIG_HASH: '9f2c' } },
  { environment: { HOLDFAST_DATA_URI: 's3://bucket' } },
  { environment: { ...image, HOLDFAST_DATA: 'volume', HOLDFAST_DATA_DIR_SIZE: '1G' } },
  { environment: { ...image, HOLDFAST_DATA_DIRFILE: 'resembles nothing' } },
  { environment: { HOLDFAST_FOUNDERS_COUNT: '3' }, flags: fleet },
])('%j only resembles a setting that has a value, and stops no start', async (given) => {
  await expect(startOf(given).check()).resolves.toBeUndefined();
});

it.each([
  'holdfast_data_dir',
  'HOLDFAST_DATADIR',
  'HOLDFAST_DATA_DRI',
  'HOLDFAST_DATA_DIR_PATH',
  'HOLDFAST_DATA_DIR: x',
])('%s is refused although the image sets the directory', async (name) => {
  const { check } = startOf({ environment: { ...image, [name]: 'volume' } });

  await expect(check()).rejects.toThrow('did you mean HOLDFAST_DATA_DIR?');
});

it.each<[Given, string]>([
  [{ environment: { HOLDFAST_FOUNDER: 'true' }, flags: fleet }, 'did you mean HOLDFAST_FOUNDERS or HOLDFAST_FOUNDED?'],
  [{ environment: { EMPTY: 'HOLDFAST_NODE_ID=b' }, flags: { nodeId: 'a' } }, 'in the value of EMPTY'],
])('%j is refused although a setting that it resembles has a value', async (given, cause) => {
  await expect(startOf(given).check()).rejects.toThrow(cause);
});

describe('behind a byte-order mark', () => {
  const marked = (name: string, value: string): Given => ({
    environment: withMarkedVariables({ [`\uFEFF${name}`]: value }),
  });

  it.each([
    ['HOLDFAST_CONFIG', 'holdfast.json'],
    ['HOLDFAST_DATA_DIR', 'data'],
    ['HOLDFAST_NODE_ID', 'a'],
    ['HOLDFAST_MEMBERS', 'a=h:1'],
  ])('%s is refused only with a blank directory, even if the node is sealed', async (name, value) => {
    const { dataDir, check } = startOf(marked(name, value), { sealed: true });

    await expect(check()).rejects.toThrow(`${name} has a byte-order mark`);
    await (await Holdfast.open({ ...quick, dataDir, nodeId: 'a' })).close();
    await expect(check()).resolves.toBeUndefined();
  });

  it('any other variable stops no start', async () => {
    await expect(startOf(marked('HOLDFAST_JOIN', 'false')).check()).resolves.toBeUndefined();
  });
});

describe('the command', () => {
  const program = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url));
  const serve = [program, 'serve', '--listen', '127.0.0.1:0', '--health-listen', 'off'];

  it.each([
    [['--members', 'b=127.0.0.1:2', '--members', 'a=127.0.0.1:1'], 'new cluster: --members is repeated'],
    [['--data-dir', '.next/data'], 'inside .next'],
    [['--auth', 'rules.json'], 'trust the network with --insecure'],
  ])('exits with 64 for %j, and writes nothing', async (words, cause) => {
    const { code, stderr } = await runToEnd([...serve, ...words], { cwd: folder });

    expect({ code, stderr }).toEqual({ code: exitCodes.usage, stderr: expect.stringContaining(cause) });
    expect(readdirSync(folder)).toEqual([]);
  });

  it('is a single server without members, also in production', async () => {
    await using server = new Subprocess(serve, { cwd: folder, env: { ...process.env, NODE_ENV: 'production' } });
    await until('the end of the start', () => !server.isRunning || server.out.join().includes('is ready'));

    expect(server.out.join()).toContain('node a is ready');
  });
});
