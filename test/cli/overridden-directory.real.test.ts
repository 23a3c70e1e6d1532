import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { exitCodes } from '../../src/cli/output/exit-codes.ts';
import { refuseDoubtfulStart } from '../../src/cli/serve/doubtful-start.ts';
import { overriddenDirectoryWarnings } from '../../src/cli/serve/overridden-directory.ts';
import { configFileOf, type ServeFlags, serveSettings } from '../../src/cli/serve/settings.ts';
import { resetDataDir } from '../../src/host/embedded/index.ts';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';

let [folder, ofFile, ofVariable] = ['', '', ''];
beforeEach(() => {
  folder = temporaryDirectory({ removedBy: onTestFinished }).path;
  [ofFile, ofVariable] = [join(folder, 'of-file'), join(folder, 'of-variable')];
});

async function makeData(dataDir: string, nodeId = 'a'): Promise<void> {
  await (await Holdfast.open({ ...quick, dataDir, nodeId })).close();
}

async function check(values: object = {}, more: ServeFlags = {}): Promise<readonly string[]> {
  const flags = { ...more, config: join(folder, 'holdfast.json') };
  const environment = { HOLDFAST_DATA_DIR: ofVariable };
  writeFileSync(flags.config, JSON.stringify({ nodeId: 'a', dataDir: ofFile, ...values }));
  const sources = { flags, environment, file: configFileOf(flags, environment) };
  const settings = serveSettings(flags, environment);
  await refuseDoubtfulStart(settings, sources, []);
  return await overriddenDirectoryWarnings(settings, sources);
}

const bothPaths = (): unknown => expect.stringContaining(`names ${ofVariable}, and overrides ${ofFile} (`);
const fleet = { join: 'auto', founders: 'a=127.0.0.1:1,b=127.0.0.1:2,c=127.0.0.1:3' };

describe('if HOLDFAST_DATA_DIR names an empty directory, and that of the file has the data of the node', () => {
  beforeEach(() => makeData(ofFile));

  it.each([
    ['a single node', {}],
    ['a first member', { members: fleet.founders }],
    ['a founder', fleet],
  ])('%s refuses to start', async (_, values) => {
    await expect(check(values)).rejects.toMatchObject({ exitCode: exitCodes.usage, message: bothPaths() });
  });

  it.each([
    ['join', { join: true, members: fleet.founders }],
    ['founded', { ...fleet, founded: true }],
    ['sealed', { sealed: true }],
  ])('a node with %s gets a warning, because a recovery starts it so', async (_, values) => {
    expect(await check(values)).toEqual([expect.stringContaining(`in ${ofVariable}, but ${ofFile} has its data`)]);
  });

  it.each(['b=h:1,c=h:2,d=h:3', 'h-{0..2}:7400'])(
    'a process that is not among the founders %s gets a warning',
    async (founders) => {
      expect(await check({ ...fleet, founders })).toEqual([bothPaths()]);
    },
  );

  it.each([
    ['damaged', (identity: string) => writeFileSync(identity, '{')],
    ['gone', (identity: string) => rmSync(identity)],
    [
      'not readable',
      (identity: string) => {
        rmSync(identity);
        mkdirSync(identity);
      },
    ],
  ])('it also refuses if their identity is %s', async (_, harm) => {
    harm(join(ofFile, 'identity.json'));

    await expect(check()).rejects.toThrow(`${ofFile} may have its data, and cannot be read`);
    await expect(check()).rejects.toThrow(
      'If it has none there, or they are out of date, remove dataDir from the file',
    );
  });

  it('it also refuses if a flag wins over both', async () => {
    await expect(check({}, { dataDir: join(folder, 'of-flag') })).rejects.toThrow(`set --data-dir to ${ofFile}`);
  });
});

it.each<readonly [string, () => unknown]>([
  ['is missing', () => undefined],
  ['is empty', () => mkdirSync(ofFile)],
  ['is a file', () => writeFileSync(ofFile, '')],
  ["has another node's data", () => makeData(ofFile, 'b')],
  ['was wiped', () => makeData(ofFile).then(() => resetDataDir(ofFile))],
])('if the overridden directory %s, only a flag lets a blank node begin a cluster', async (_, prepare) => {
  await prepare();

  await expect(check()).rejects.toThrow('remove dataDir from the file, or give both the same path');
  expect(await check({}, { dataDir: join(folder, 'of-flag') })).toEqual([]);
  await makeData(ofVariable);
  expect(await check()).toEqual([bothPaths()]);
});

it('a node refuses to start if a flag overrides the variable that names its data', async () => {
  await makeData(ofVariable);

  await expect(check({}, { dataDir: join(folder, 'of-flag') })).rejects.toThrow('unset HOLDFAST_DATA_DIR');
});

it('a node without a given id refuses to start beside the data of any node, and names that one', async () => {
  await makeData(ofFile, 'node');

  await expect(check({ nodeId: undefined })).rejects.toThrow(`${ofFile} has the data of node "node"`);
});

it('the warning says so if both directories have data of the node, and does not advise the same path', async () => {
  await makeData(ofFile);
  await makeData(ofVariable);

  const warnings = await check();

  expect(warnings).toEqual([expect.stringContaining(`uses its data in ${ofVariable}, but ${ofFile} has its data`)]);
  expect(warnings.join()).not.toContain('same path');
});

it('another spelling of the same path gets no warning, before and after the first start', async () => {
  symlinkSync(folder, join(folder, 'parent'), 'junction');
  const spellings = [ofVariable, `${ofVariable}/`, relative('.', ofVariable), join(folder, 'parent', 'of-variable')];
  for (const dataDir of spellings) expect(await check({ dataDir }), dataDir).toEqual([]);

  await makeData(ofVariable);
  symlinkSync(ofVariable, ofFile, 'junction');

  for (const dataDir of [...spellings, ofFile]) expect(await check({ dataDir }), dataDir).toEqual([]);
});

it.each([undefined, '', 7])('the value %j in the file is no path, and stays ignored', async (dataDir) => {
  expect(await check({ dataDir })).toEqual([]);
});

it('the image lets every user see whether its data directory exists, so that a flag can override it', () => {
  const dockerfile = readFileSync(new URL('../../Dockerfile', import.meta.url), 'utf8');

  expect(dockerfile).toMatch(/install -d -m 0755 .* \/data\b/);
});
