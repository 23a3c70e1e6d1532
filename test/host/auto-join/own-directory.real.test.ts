import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { JoiningProcessDeps } from '../../../src/host/auto-join/joining-process.ts';
import { checkJoiningOptions } from '../../../src/host/auto-join/joining-settings.ts';
import { OwnDirectory } from '../../../src/host/auto-join/own-directory.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freeAddresses } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import { until } from '../../support/waiting.ts';

type Started = Parameters<Parameters<JoiningProcessDeps['start']>[2]>[0];

const read = (directory: OwnDirectory) =>
  new Promise((resolve) => directory.read((data, lacksOwnFiles) => resolve({ data, lacksOwnFiles })));

const start = (directory: OwnDirectory) =>
  new Promise<Started>((resolve) => directory.start({ kind: 'found' }, () => undefined, resolve));

const stop = (started: Started) =>
  new Promise<void>((resolve) => (started.ok ? started.node.stop(0, resolve) : resolve()));

/** The directory of a founder whose node was a member, and has stopped. */
async function formerMember() {
  const { path } = temporaryDirectory({ removedBy: onTestFinished });
  const founders = await freeAddresses(['a', 'b', 'c']);
  const common = {
    ...quick,
    sessionTtl: 10_000,
    join: 'auto',
    founders,
    insecure: true,
    logger: silentLogger,
  } as const;
  const directoryOf = (nodeId: string) =>
    new OwnDirectory(
      checkJoiningOptions({ ...common, nodeId, listen: founders[nodeId] ?? '', dataDir: join(path, nodeId) }),
    );
  const directory = directoryOf('a');
  const nodes = await Promise.all([directory, directoryOf('b'), directoryOf('c')].map(start));
  await until('all are members', () => nodes.every((each) => each.ok && each.node.status().clusterId !== undefined));
  await Promise.all(nodes.map(stop));
  return { directory, dataDir: join(path, 'a'), ofNextProcess: () => directoryOf('a') };
}

const test = it.skipIf(process.platform === 'win32');
const changed = { ok: false, failure: { kind: 'directory-changed' } };

test('no node starts, and no directory is made, if the files leave after the process has found them', async () => {
  const { directory, dataDir } = await formerMember();
  expect(await read(directory)).toEqual({ data: { clusterId: expect.any(String) }, lacksOwnFiles: false });

  renameSync(dataDir, `${dataDir}.away`);

  expect(await start(directory)).toMatchObject(changed);
  expect(existsSync(dataDir)).toBe(false);
});

test('no node starts on data that are mounted after a new process has found none, until it has read them', async () => {
  const { dataDir, ofNextProcess } = await formerMember();
  renameSync(dataDir, `${dataDir}.away`);
  const directory = ofNextProcess();
  expect(await read(directory)).toEqual({ data: 'none', lacksOwnFiles: false });

  renameSync(`${dataDir}.away`, dataDir);

  expect(await start(directory)).toMatchObject(changed);
  expect(await read(directory)).toMatchObject({ data: 'incomplete' });
  await read(directory);
  const started = await start(directory);
  await stop(started);
  expect(started.ok).toBe(true);
});

test('no node starts if a copy appears after the process has found no data', async () => {
  const { directory, dataDir } = await formerMember();
  renameSync(dataDir, `${dataDir}.away`);
  expect(await read(directory)).toEqual({ data: 'none', lacksOwnFiles: true });

  cpSync(`${dataDir}.away`, dataDir, { recursive: true });

  const started = await start(directory);
  await stop(started);
  expect(started).toMatchObject(changed);
  expect(await read(directory)).toEqual({ data: { clusterId: expect.any(String) }, lacksOwnFiles: true });
});

test('the files stay if they have returned in place of a copy that was to be moved aside', async () => {
  const { directory, dataDir } = await formerMember();
  renameSync(dataDir, `${dataDir}.away`);
  cpSync(`${dataDir}.away`, dataDir, { recursive: true });
  expect(await read(directory)).toMatchObject({ lacksOwnFiles: true });
  renameSync(dataDir, `${dataDir}.copy`);
  renameSync(`${dataDir}.away`, dataDir);

  await new Promise<void>((resolve) => directory.setAside(resolve));

  expect(await read(directory)).toEqual({ data: { clusterId: expect.any(String) }, lacksOwnFiles: false });
});

test('a directory without an identity has data files until it is moved aside', async () => {
  const { directory, dataDir } = await formerMember();
  const hasDataFiles = () => new Promise((resolve) => directory.hasDataFiles(resolve));
  rmSync(join(dataDir, 'identity.json'));
  expect([await read(directory), await hasDataFiles()]).toMatchObject([{ data: 'none' }, true]);

  await new Promise<void>((resolve) => directory.setAside(resolve));

  expect(await hasDataFiles()).toBe(false);
});

/** Runs a node that leaves. `meanwhile` is called when it has stopped. */
async function leave(directory: OwnDirectory, meanwhile: () => unknown, areDataObsolete = true): Promise<void> {
  await read(directory);
  const started = await start(directory);
  expect(started.ok).toBe(true);
  directory.beginLeave();
  await stop(started);
  await meanwhile();
  await new Promise<void>((resolve) => directory.endLeave(areDataObsolete, resolve));
}

test('the data of a member that has left are deleted, unless they are damaged or not its own', async () => {
  const { directory, dataDir, ofNextProcess } = await formerMember();
  const hasData = (): boolean => existsSync(join(dataDir, 'identity.json'));
  await leave(directory, () => undefined, false);
  expect(hasData(), 'data that are still needed').toBe(true);

  await leave(directory, () => {
    renameSync(dataDir, `${dataDir}.away`);
    cpSync(`${dataDir}.away`, dataDir, { recursive: true });
  });
  expect(hasData(), 'a copy').toBe(true);

  renameSync(dataDir, `${dataDir}.copy`);
  renameSync(`${dataDir}.away`, dataDir);
  mkdirSync(join(dataDir, 'quarantine', 'reset-1'), { recursive: true });
  await leave(directory, () => writeFileSync(join(dataDir, 'quarantine', 'verdict.json'), '{}'));
  expect(hasData(), 'damaged data').toBe(true);

  rmSync(join(dataDir, 'quarantine', 'verdict.json'));
  const next = ofNextProcess();
  await read(next);
  await leave(directory, async () => {
    expect(await start(next), 'before the deletion').toMatchObject({ failure: { code: 'DATA_DIR_IN_USE' } });
  });
  expect(readdirSync(dataDir).filter((name) => !/^(lock|\.claim|\.time)$/.test(name))).toEqual(['quarantine']);
  expect(readdirSync(join(dataDir, 'quarantine'))).toEqual(['reset-1']);
  expect(await start(next), 'a process that has seen them before').toMatchObject(changed);
});
