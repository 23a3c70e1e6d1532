import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../src/cli/output/exit-codes.ts';
import { refuseDoubtfulStart } from '../../src/cli/serve/doubtful-start.ts';
import { configFileOf, type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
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
  [{ environment: { HOLDFAST_CONFIG_FILE: 'other.json' } }, 'did you mean HOLDFAST_CONFIG?'],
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
