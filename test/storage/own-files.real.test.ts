import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Level } from 'level';
import { expect, it, onTestFinished, vi } from 'vitest';
import { poolFiles } from '../../storage/files/pool-files.ts';
import type { OwnFiles, Reopening } from '../../storage/index.ts';
import { wasUsed } from '../../storage/leveldb/preflight.ts';
import { LevelDbMachine, reasonOf, usedMachine } from './leveldb-machine.ts';
import { asked, chunksOf, entriesAfter, genesis, start, write } from './samples.ts';

const entries = entriesAfter(start, 2);

/** A stopped member with two entries. The copy was made between them, and the watermark of the copy has neither. */
async function stoppedMember() {
  const machine = await LevelDbMachine.make({ log: 'segments', watermarkIntervalMs: 600_000 });
  onTestFinished(() => machine.remove());
  let files: OwnFiles | undefined;
  const reopening = (): Reopening => ({ previous: files, opened: (opened) => (files = opened) });
  const { store } = await machine.open({ reopening: reopening() });
  await asked((done) => store.form(genesis, done));
  await write(store, { hardState: { term: 1, votedFor: 'a/1' }, entries: entries.slice(0, 1) });
  await files?.findLoss();
  const copy = `${machine.dataDir}.copy`;
  cpSync(machine.dataDir, copy, { recursive: true });
  await write(store, { entries: entries.slice(1) });
  await machine.stop();
  const reopen = async () => (await machine.open({ reopening: reopening() })).found;
  return { machine, copy, reopen, findLoss: () => files?.findLoss() };
}

const test = it.skipIf(process.platform === 'win32');
const whole = { kind: 'member', restored: { entries: entries.map(({ index }) => ({ index })) } };
const refusal = { code: 'BACKEND', lost: 'data' };

test('a store opens its own files again after they were away, each time', async () => {
  const { machine, reopen, findLoss } = await stoppedMember();

  for (let round = 0; round < 2; round += 1) {
    renameSync(machine.dataDir, `${machine.dataDir}.away`);
    expect(await findLoss()).toMatchObject(refusal);
    expect(existsSync(machine.dataDir)).toBe(false);
    renameSync(`${machine.dataDir}.away`, machine.dataDir);

    expect(await reopen()).toMatchObject(whole);
    await machine.stop();
  }
});

test('it does so without their lock files, and on another device', async () => {
  const { machine, reopen } = await stoppedMember();
  rmSync(machine.path('lock'), { recursive: true });
  const { fileIds } = poolFiles;
  using _remounted = vi
    .spyOn(poolFiles, 'fileIds')
    .mockImplementation(async (paths) => (await fileIds(paths)).map((id) => (typeof id === 'string' ? `9${id}` : id)));

  expect(await reopen()).toMatchObject(whole);
});

test.each(['', 'identity.json'])(
  'it does not start blank if "%s" goes after the last look at the directory',
  async (name) => {
    const { machine, reopen } = await stoppedMember();
    rmSync(machine.path(name), { recursive: true });

    await expect(reopen()).rejects.toMatchObject(name === '' ? refusal : { code: 'IDENTITY_LOST' });
    expect(existsSync(machine.path('identity.json'))).toBe(false);
  },
);

test('it refuses a copy, and leaves it as it is', async () => {
  const { machine, copy, reopen } = await stoppedMember();
  renameSync(machine.dataDir, `${machine.dataDir}.away`);
  renameSync(copy, machine.dataDir);
  const identity = readFileSync(machine.path('identity.json'));

  await expect(reopen()).rejects.toMatchObject(refusal);
  expect([readFileSync(machine.path('identity.json')), existsSync(machine.path('quarantine'))]).toEqual([
    identity,
    false,
  ]);
});

test.each([
  ['was never used', false],
  ['has had a later run', true],
])('it quarantines an earlier copy that has the inodes of its files, and %s', async (_, wasUsed) => {
  const { machine, copy, reopen, findLoss } = await stoppedMember();
  for (const name of ['watermark.a', 'watermark.b', 'segments/00000001.seg'])
    writeFileSync(machine.path(name), readFileSync(`${copy}/${name}`));
  if (wasUsed) await machine.open();
  await machine.stop();

  expect(await findLoss()).toBeUndefined();
  expect(await reopen()).toMatchObject({ kind: 'quarantined', reason: expect.stringContaining('had reached 2') });
});

test('it opens its files after another process has run the node on them', async () => {
  const { machine, reopen } = await stoppedMember();
  await machine.open();
  await machine.stop();

  expect(await reopen()).toMatchObject(whole);
});

test.each(['LevelDB', 'segments'] as const)(
  'after a start, only files of locks are empty, with the log in %s',
  async (log) => {
    const machine = await LevelDbMachine.make({ log });
    onTestFinished(() => machine.remove());
    const { store } = await machine.open();
    await asked((done) => store.form(genesis, done));
    await machine.stop();

    await machine.open();

    const names = readdirSync(machine.dataDir, { recursive: true, encoding: 'utf8' });
    const empty = names.filter(
      (name) => statSync(machine.path(name)).isFile() && statSync(machine.path(name)).size === 0,
    );
    expect(empty.filter((name) => basename(name) !== 'LOCK' && basename(dirname(name)) !== 'lock')).toEqual([]);
  },
);

/** Removes the empty write-ahead log of the database `name` just before its first batch, in two opens in a row. */
function cleanUpJob(name: string): Disposable & { readonly removals: () => number } {
  const { batch } = Level.prototype;
  let removals = 0;
  const spy = vi.spyOn(Level.prototype, 'batch').mockImplementation(function (this: Level) {
    const files = basename(this.location) === name && removals < 2 ? readdirSync(this.location) : [];
    for (const path of files.filter((file) => /^\d+\.log$/.test(file)).map((file) => join(this.location, file))) {
      if (statSync(path).size > 0) continue;
      rmSync(path);
      removals += 1;
    }
    return Reflect.apply(batch, this, []);
  });
  return { removals: () => removals, [Symbol.dispose]: () => spy.mockRestore() };
}

test.each(['log', 'table-1'])(
  'nothing is lost if the empty write-ahead log of %s is removed during a start',
  async (name) => {
    const { machine } = await usedMachine(2);
    onTestFinished(() => machine.remove());
    using job = cleanUpJob(name);

    await machine.open();
    await machine.stop();

    expect([job.removals(), await reasonOf(machine)]).toEqual([2, 'opened as member']);
  },
);

test.each(['log', 'table-1'])(
  'nothing is lost if the empty write-ahead log of %s is removed while the node becomes a member',
  async (name) => {
    const machine = await LevelDbMachine.make();
    onTestFinished(() => machine.remove());
    const { store } = await machine.open();
    const hardState = { term: 1, votedFor: 'a/1' };
    using job = cleanUpJob(name);

    await asked((done) => store.form(genesis, done));
    await write(store, { hardState, entries });
    await machine.stop();

    expect((await machine.open()).found).toMatchObject({ kind: 'member', restored: { hardState, entries } });
    expect(job.removals()).toBe(2);
  },
);

test('a log that was created again after such a removal does not count as used', async () => {
  const machine = await LevelDbMachine.make();
  onTestFinished(() => machine.remove());
  const { store } = await machine.open();
  using job = cleanUpJob('log');

  await asked((done) => store.form(genesis, done));
  await machine.stop();

  expect([job.removals(), await wasUsed(machine.path('log'))]).toEqual([2, false]);
});

test('nothing is lost if the empty write-ahead log of a received snapshot is removed', async () => {
  const [{ machine: sender }, { machine }] = [await usedMachine(8), await usedMachine(2)];
  onTestFinished(() => sender.remove());
  onTestFinished(() => machine.remove());
  const reader = (await sender.open()).store.readSnapshot();
  const { store } = await machine.open();
  using job = cleanUpJob('table-2');

  const receiver = store.receiveSnapshot(reader.head);
  for (const chunk of await chunksOf(reader)) await asked<void>((done) => receiver.put(chunk, done));
  await asked<void>((done) => receiver.finish(reader.total, done));
  await write(store, { install: { snapshot: reader.head, keepsSuffix: false } });
  await machine.stop();

  expect((await machine.open()).found).toMatchObject({ kind: 'member', restored: { checkpoint: reader.head } });
  expect(job.removals()).toBe(2);
});
