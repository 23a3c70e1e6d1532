import { closeSync, fstatSync, openSync } from 'node:fs';
import { mkdir, open, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { renamePathSync, retryWhileBusy } from '../../storage/busy-files.ts';
import { syncContent, syncFile } from '../../storage/descriptor-sync.ts';
import { copyDataDir, resetDataDir } from '../../storage/index.ts';
import { isLinux } from '../systems.ts';
import { systemError, wrapSyncs } from './file-calls.ts';
import { LevelDbMachine, usedMachine } from './leveldb-machine.ts';
import { asked, checkpoint, entriesAfter, genesis, positionOf, start, write } from './samples.ts';
import { imposeWindowsRules } from './windows-rules.ts';

const here = { platform: process.platform };
const undo: (() => void)[] = [];
const machines: LevelDbMachine[] = [];
afterEach(async () => {
  for (const machine of machines.splice(0)) await machine.remove();
  for (const step of undo.splice(0)) step();
});

function behaveLike(platform: NodeJS.Platform): void {
  Object.defineProperty(process, 'platform', { value: platform });
  undo.push(() => Object.defineProperty(process, 'platform', { value: here.platform }));
}

/** From now on a directory's `fsync` fails with `code`. */
function refuseToSyncDirectories(code: string): void {
  const refusing = wrapSyncs(async (_name, descriptor, start) => {
    if (fstatSync(descriptor).isDirectory()) throw systemError(code);
    await start();
  });
  undo.push(() => refusing[Symbol.dispose]());
}

async function make(...options: Parameters<typeof LevelDbMachine.make>): Promise<LevelDbMachine> {
  const machine = await LevelDbMachine.make(...options);
  machines.push(machine);
  return machine;
}

describe('a system that cannot sync directories', () => {
  test.each(['EPERM', 'EISDIR'])('and returns %s works on Windows: written data survives a reopen', async (code) => {
    behaveLike('win32');
    refuseToSyncDirectories(code);
    const machine = await make();
    const { store } = await machine.open();
    await asked((done) => store.form(genesis, done));
    await write(store, { hardState: { term: 1, votedFor: 'a/1' }, entries: entriesAfter(start, 3) });
    await machine.stop();

    const { found } = await machine.open();

    expect(found).toMatchObject({
      kind: 'member',
      restored: { entries: [{ index: 1 }, { index: 2 }, { index: 3 }] },
    });
  });

  test('is refused on other platforms, with the reason', async () => {
    behaveLike('linux');
    refuseToSyncDirectories('EINVAL');
    const machine = await make();

    await expect(machine.open()).rejects.toMatchObject({
      code: 'DATA_DIR_UNSAFE',
      message: expect.stringContaining('cannot make the names of files durable'),
    });
  });
});

describe.runIf(isLinux)('under the rules of Windows', () => {
  /** Keeps a file open until it has been in the way once. */
  function readBriefly(path: string): void {
    const descriptors = [openSync(path, 'r')];
    const close = (): void => descriptors.splice(0).forEach(closeSync);
    const rules = imposeWindowsRules(close);
    undo.push(close, () => rules[Symbol.dispose]());
  }

  test('a store is never in its own way: it migrates, changes segments, reopens, is copied and reset', async () => {
    const onBusy = vi.fn();
    using _ = imposeWindowsRules(onBusy);
    const machine = await make({ log: 'segments' });
    const { store } = await machine.open();
    await asked((done) => store.form(genesis, done));
    await write(store, { hardState: { term: 1, votedFor: 'a/1' } });
    const entries = entriesAfter(start, 4, { bytes: 40_000 });
    for (const entry of entries) await write(store, { entries: [entry] });
    const base = positionOf(entries[2] ?? start);
    await checkpoint(store, base, { a: '1' });
    await write(store, { base });
    await machine.stop();

    expect((await machine.open()).found).toMatchObject({ kind: 'member', restored: { entries: [{ index: 4 }] } });
    await machine.stop();
    await asked((done) => copyDataDir(machine.dataDir, join(machine.root, 'copy'), done));
    await asked<void>((done) => resetDataDir(machine.dataDir, done));
    expect(onBusy).not.toHaveBeenCalled();
  });

  test.each(['identity.json', 'table-9/CURRENT'])('a store opens while another program reads %s', async (name) => {
    const { machine } = await usedMachine(1);
    machines.push(machine);
    await mkdir(machine.path('table-9'));
    await writeFile(machine.path('table-9/CURRENT'), '');
    readBriefly(machine.path(name));

    expect((await machine.open()).found.kind).toBe('member');
  });

  test('a log moves although the LOG of LevelDB stays open, as in a child, and the next start removes that', async () => {
    using _ = imposeWindowsRules();
    const machine = await make({ levelMax: 3 });
    const { store } = await machine.open();
    await asked((done) => store.form(genesis, done));
    await using inherited = await open(machine.path('log/LOG'));

    await asked((done) => store.raiseLevel(3, done));
    await machine.stop();
    expect(await readdir(machine.path('log'))).toEqual(['LOG']);
    await inherited.close();

    expect((await machine.open()).found.kind).toBe('member');
    expect(await readdir(machine.dataDir)).not.toContain('log');
  });

  test('a blocking rename replaces a file that another program reads', async () => {
    const { root } = await make();
    for (const name of ['new', 'old']) await writeFile(join(root, name), '');
    readBriefly(join(root, 'old'));

    renamePathSync(join(root, 'new'), join(root, 'old'));

    expect(await readdir(root)).toEqual(['old']);
  });

  test('a directory is reset while another program reads its log', async () => {
    const { machine } = await usedMachine(1);
    machines.push(machine);
    readBriefly(machine.path('log/CURRENT'));

    await asked<void>((done) => resetDataDir(machine.dataDir, done));

    expect((await machine.open()).found.kind).toBe('blank');
  });

  test.each([
    ['data.', '"data." is not a valid name'],
    ['data /a', '"data " is not a valid name'],
    ['host:7400', '"host:7400" is not a valid name'],
    ['Aux', '"Aux" is not a valid name'],
    ['x'.repeat(230), 'more than 229 characters'],
    ['file/data', 'file is not a directory'],
  ])('unusable path %# is refused with its reason, and nothing is created', async (name, reason) => {
    const machine = await make();
    await writeFile(join(machine.root, 'file'), '');
    using _ = imposeWindowsRules();

    await expect(machine.open({ dataDir: join(machine.root, name) })).rejects.toMatchObject({
      code: 'DATA_DIR_UNSAFE',
      message: expect.stringContaining(reason),
    });
    expect(await readdir(machine.root)).toEqual(['file']);
  });
});

test.each([
  ['linux', 'EBUSY', 1],
  ['darwin', 'EPERM', 1],
  ['win32', 'EIO', 1],
  ['win32', 'EBUSY', 12],
] as const)('on %s, a rename that always fails with %s ends after attempt %i', async (platform, code, attempts) => {
  behaveLike(platform);
  const change = vi.fn(() => Promise.reject(systemError(code)));

  await expect(retryWhileBusy(change)).rejects.toMatchObject({ code });
  expect(change).toHaveBeenCalledTimes(attempts);
});

test('a directory with only the hidden files of Explorer and Finder counts as empty', async () => {
  const machine = await make();
  await mkdir(machine.dataDir);
  for (const name of ['desktop.ini', 'Thumbs.db', '.DS_Store']) await writeFile(machine.path(name), '');

  expect((await machine.open()).found.kind).toBe('blank');
});

test('on macOS the drive cache is flushed before a write or a checkpoint counts as durable', async () => {
  const machine = await make();
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  const entries = entriesAfter(start, 2);
  await write(store, { hardState: { term: 1, votedFor: undefined }, entries });
  let flushes = 0;
  using _ = wrapSyncs(async (name, _descriptor, start) => {
    await start();
    if (name === 'datasync') flushes += 1;
  });
  const flushesOf = async (act: () => Promise<void>): Promise<number> => {
    const before = flushes;
    await act();
    return flushes - before;
  };
  const [first] = entries;

  behaveLike('darwin');

  expect(await flushesOf(() => write(store, { entries: entriesAfter(entries[1] ?? start, 1) }))).toBeGreaterThan(0);
  expect(await flushesOf(() => checkpoint(store, positionOf(first ?? start), { a: '1' }))).toBeGreaterThan(0);
});

test.each([
  ['sync', syncFile],
  ['datasync', syncContent],
] as const)('under the permission model of Node.js, and only there, the handle does the %s', async (method, sync) => {
  await using handle = await open(import.meta.filename, 'r');
  const ofHandle = vi.spyOn(handle, method).mockResolvedValue();
  let code = 'EIO';
  using _ = wrapSyncs(() => Promise.reject(systemError(code)));

  await expect(sync(handle)).rejects.toMatchObject({ code: 'EIO' });
  code = 'ERR_ACCESS_DENIED';
  await sync(handle);

  expect(ofHandle).toHaveBeenCalledOnce();
});
