import { readFile, writeFile } from 'node:fs/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { MemoryDisk, MemoryStore, type Store } from '../../storage/index.ts';
import { LevelDbMachine } from './leveldb-machine.ts';
import { asked, genesis, openStore } from './samples.ts';

const machines: LevelDbMachine[] = [];

afterEach(async () => {
  for (const machine of machines.splice(0)) await machine.remove();
});

/** Opens the data of one node as versions that know levels up to the given one do. */
type Opens = (levelMax: number) => Store;

async function onDisk(): Promise<{ readonly open: Opens; readonly machine: LevelDbMachine }> {
  const machine = await LevelDbMachine.make();
  machines.push(machine);
  return { machine, open: (levelMax) => machine.store({ levelMax }) };
}

function inMemory(): Promise<{ readonly open: Opens }> {
  const disk = new MemoryDisk();
  const node = { nodeId: 'n1', incarnation: '1'.repeat(32) };
  return Promise.resolve({ open: (levelMax) => new MemoryStore(disk, { ...node, levelMax }) });
}

const close = (store: Store): Promise<void> => asked<void>((done) => store.close(done));

/** A member whose data has level 2. */
async function raised(open: Opens): Promise<void> {
  const store = open(2);
  await openStore(store);
  await asked((done) => store.form(genesis, done));
  await asked<void>((done) => store.raiseLevel(2, done));
  await close(store);
}

describe.each([
  ['a directory', onDisk],
  ['a memory disk', inMemory],
])('the feature level of %s', (_, build) => {
  it('is kept, also by versions that know higher ones', async () => {
    const { open } = await build();
    await raised(open);

    for (const levelMax of [2, 3]) {
      const store = open(levelMax);
      expect(await openStore(store)).toMatchObject({ kind: 'member', identity: { level: 2 } });
      await close(store);
    }
  });

  it('is refused by a version that does not know it, which changes nothing', async () => {
    const { open } = await build();
    await raised(open);
    const old = open(1);

    await expect(openStore(old)).rejects.toMatchObject({ code: 'NEWER_FORMAT' });
    await close(old);

    const store = open(2);
    expect(await openStore(store)).toMatchObject({ kind: 'member', identity: { level: 2, run: 2 } });
  });

  it('never decreases', async () => {
    const { open } = await build();
    const store = open(3);
    await openStore(store);
    await asked((done) => store.form(genesis, done));
    await asked<void>((done) => store.raiseLevel(3, done));

    expect(() => store.raiseLevel(2, () => {})).toThrow('not above the present one');
  });
});

it('changes the format of identity.json only above level 1', async () => {
  const { machine, open } = await onDisk();
  const store = open(2);
  await openStore(store);
  await asked((done) => store.form(genesis, done));
  const fieldsNow = async (): Promise<readonly (readonly [string, unknown])[]> =>
    Object.entries(JSON.parse(await readFile(machine.path('identity.json'), 'utf8')));

  const first = await fieldsNow();
  await asked<void>((done) => store.raiseLevel(2, done));
  const second = await fieldsNow();

  expect(first.map(([name]) => name)).toEqual(['format', 'clusterId', 'nodeId', 'incarnation', 'run', 'check']);
  expect(first[0]).toEqual(['format', 1]);
  expect(second.slice(0, 2)).toEqual([
    ['format', 3],
    ['level', 2],
  ]);
});

it('causes a corruption error if it was edited in the identity', async () => {
  const { machine, open } = await onDisk();
  await raised(open);
  const path = machine.path('identity.json');
  await writeFile(path, (await readFile(path, 'utf8')).replace('"level": 2', '"level": 4'));

  await expect(openStore(open(9))).rejects.toMatchObject({ code: 'CORRUPT_STORAGE' });
});
