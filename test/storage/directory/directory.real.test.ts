import { chmod, mkdir, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { makeDirectories } from '../../../storage/directory/layout.ts';
import { LevelDbStore, type Opened, resetDataDir } from '../../../storage/index.ts';
import { toStorageError } from '../../../storage/translate-error.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { needsLinux, needsPosix } from '../../systems.ts';
import { LevelDbMachine } from '../leveldb-machine.ts';
import {
  asked,
  checkpoint,
  entriesAfter,
  genesis,
  lastOf,
  noWrite,
  openStore,
  positionOf,
  start,
  write,
} from '../samples.ts';

const machines: LevelDbMachine[] = [];
afterEach(async () => {
  for (const machine of machines.splice(0)) await machine.remove();
});

async function make(): Promise<LevelDbMachine> {
  const machine = await LevelDbMachine.make();
  machines.push(machine);
  return machine;
}

const openAt = (dataDir: string): Promise<Opened> => openStore(new LevelDbStore({ dataDir, nodeId: 'n1' }));

/** A process that opens the directory, reports that, and runs until it is killed. */
const holder = `
  const { LevelDbStore } = await import(process.argv[1]);
  new LevelDbStore({ dataDir: process.argv[2], nodeId: 'n1' }).open(() => undefined, (outcome) => {
    console.log(outcome.ok ? 'open' : outcome.error.code);
    setInterval(() => undefined, 1_000);
  });
`;
const built = new URL('../../../dist/unbundled/storage/index.js', import.meta.url).href;

test('a damaged lock database is recreated but keeps its LOCK file, which another process may hold', async () => {
  const machine = await make();
  await machine.open();
  await machine.stop();
  // A new file can get the inode number of a removed one, so only the content tells them apart.
  await writeFile(machine.path('lock/LOCK'), 'the first file');
  await writeFile(machine.path('lock/CURRENT'), 'damaged');

  expect((await machine.open()).found).toMatchObject({ kind: 'blank' });

  await machine.stop();
  expect(await readFile(machine.path('lock/LOCK'), 'utf8')).toBe('the first file');
});

test('a directory that another process uses is refused, and free once that one is killed (S103)', async () => {
  const machine = await make();
  await using child = new Subprocess(['--input-type=module', '-e', holder, built, machine.dataDir]);
  expect(await child.nextLine()).toBe('open');

  await expect(openAt(machine.dataDir)).rejects.toMatchObject({
    code: 'DATA_DIR_IN_USE',
    message: expect.stringContaining('in use by another process'),
  });
  await child.kill();

  // The refused attempt has not raised the run: it was never in.
  expect((await machine.open()).found).toMatchObject({ kind: 'blank', identity: { run: 2 } });
});

/** The result that a separate process gets when it opens the directory. */
async function openElsewhere(dataDir: string): Promise<string> {
  await using child = new Subprocess(['--input-type=module', '-e', holder, built, dataDir]);
  return await child.nextLine();
}

test('a directory stays locked against others after this process was refused a second open, or a reset', async () => {
  const machine = await make();
  await machine.open();

  await expect(openAt(machine.dataDir)).rejects.toMatchObject({
    code: 'DATA_DIR_IN_USE',
    message: expect.stringContaining('in use by this process already'),
  });
  expect(await openElsewhere(machine.dataDir)).toBe('DATA_DIR_IN_USE');
  await expect(asked<void>((done) => resetDataDir(machine.dataDir, done))).rejects.toMatchObject({
    code: 'DATA_DIR_IN_USE',
  });
  expect(await openElsewhere(machine.dataDir)).toBe('DATA_DIR_IN_USE');

  await machine.stop();
  expect(await openElsewhere(machine.dataDir)).toBe('open');
});

test('a directory is recognized as the same through any path', async () => {
  const machine = await make();
  await machine.open();
  const other = join(machine.root, 'way');
  await symlink(machine.root, other, 'junction');

  await expect(openAt(join(other, 'node'))).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' });
  expect(await openElsewhere(join(other, 'node'))).toBe('DATA_DIR_IN_USE');
});

test('a directory of another node is refused', async () => {
  const machine = await make();
  await machine.open();
  await machine.stop();

  await expect(machine.open({ nodeId: 'n2' })).rejects.toMatchObject({
    code: 'WRONG_NODE',
    message: expect.stringMatching(/belongs to node n1, not to n2: check the path and the volume.*Keep the data$/),
  });
  await expect(machine.open()).resolves.toMatchObject({ found: { identity: { run: 2 } } });
});

test('a file, a link, a path below a file and a directory with unrelated content are refused', async () => {
  const { root } = await make();
  await writeFile(join(root, 'file'), '');
  await mkdir(join(root, 'real'));
  await symlink(join(root, 'real'), join(root, 'link'), 'junction');
  await mkdir(join(root, 'home'));
  await writeFile(join(root, 'home', 'letter.txt'), '');

  for (const path of ['file', 'link', 'file/below', 'home']) {
    await expect(openAt(join(root, path)), path).rejects.toMatchObject({ code: 'DATA_DIR_UNSAFE' });
  }
  expect(await readdir(join(root, 'real'))).toEqual([]);
  expect(await readdir(join(root, 'home'))).toEqual(['letter.txt']);
});

test('a directory that other users can access is made private', async () => {
  needsPosix('file modes');
  const machine = await make();
  await mkdir(machine.dataDir, { mode: 0o777 });

  await machine.open();

  expect((await stat(machine.dataDir)).mode & 0o777).toBe(0o700);
  expect((await stat(machine.path('identity.json'))).mode & 0o077).toBe(0);
});

test('a path where nothing can be created is refused as not writable', async () => {
  // Nobody, not even root, can make directories there.
  await expect(openAt('/sys/kernel/holdfast')).rejects.toMatchObject({ code: 'DATA_DIR_NOT_WRITABLE' });
});

test('a new directory on a read-only file system is refused with the reason from the system', async () => {
  const machine = await make();
  await machine.open();
  const mounted = machine.path('mounted');
  await mkdir(mounted);
  const readOnly = Object.assign(new Error('EROFS: read-only file system'), { code: 'EROFS' });
  const makeThere = (path: string): Promise<unknown> =>
    dirname(path) === mounted ? Promise.reject(readOnly) : mkdir(path);

  const refusal = await makeDirectories(join(mounted, 'new', 'data'), makeThere).catch((error) =>
    toStorageError(error, 'x'),
  );

  expect(refusal).toMatchObject({ code: 'DATA_DIR_NOT_WRITABLE' });
});

test('a directory is created with its parents, and an existing one is accepted', async () => {
  const machine = await make();
  await machine.open();
  const deep = machine.path('a', 'b', 'c');

  await makeDirectories(deep, mkdir);
  await makeDirectories(deep, mkdir);

  expect((await stat(deep)).isDirectory()).toBe(true);
});

test('an open that hangs times out, and releases the directory if it finishes later', async () => {
  const machine = await make();
  const timers: (() => void)[] = [];
  const after = (_: number, fire: () => void): { cancel(): void } => {
    timers.push(fire);
    return { cancel: () => undefined };
  };
  const store = machine.store({ after });
  const opening = openStore(store);

  for (const fire of timers) fire();

  await expect(opening).rejects.toMatchObject({ code: 'OPEN_TIMEOUT' });
  await expect.poll(() => machine.open().then(({ found }) => found.kind, String)).toBe('blank');
});

test('a full disk stops the store: no later write is tried, and no acknowledged data is lost (S102)', async () => {
  needsLinux('/dev/full');
  const machine = await make();
  const { store } = await machine.open({ writeBufferBytes: 64 * 1024 });
  await asked((done) => store.form(genesis, done));
  const acknowledged = entriesAfter(start, 10, { bytes: 1_024 });
  await write(store, { hardState: { term: 1, votedFor: undefined }, entries: acknowledged });
  const current = Number.parseInt((await machine.newest('log', '.log')).replace(/.*\//, ''), 10);
  // LevelDB's next write-ahead logs are made where nothing fits.
  const full = Array.from({ length: 11 }, (_, place) =>
    machine.path('log', `${String(current + 1 + place).padStart(6, '0')}.log`),
  );
  for (const path of full) await symlink('/dev/full', path);

  let last = lastOf(acknowledged);
  let error: unknown;
  for (let round = 0; round < 100 && error === undefined; round += 1) {
    const entries = entriesAfter(last, 4, { bytes: 4_096 });
    const outcome = await write(store, { entries }).catch((cause: unknown) => cause);
    if (outcome instanceof Error) error = outcome;
    else last = lastOf(entries);
  }

  expect(error).toMatchObject({
    code: 'BACKEND',
    message: expect.stringMatching(/No space left|Input\/output|Invalid/),
  });
  await expect(write(store, { entries: [] })).rejects.toBe(error);
  await expect(checkpoint(store, positionOf(last), {})).rejects.toBe(error);
  expect(() => store.readSnapshot()).toThrow();

  await machine.stop();
  // Room was made: what did not fit is empty files now.
  for (const path of full) {
    await rm(path);
    await writeFile(path, '');
  }
  const { found } = await machine.open();
  expect(found.kind === 'member' && found.restored.entries.length).toBe(last.index);
});

test('a reset moves everything aside and leaves a blank node of a new incarnation', async () => {
  const machine = await make();
  const { store, found } = await machine.open();
  await asked((done) => store.form(genesis, done));
  await expect(asked<void>((done) => resetDataDir(machine.dataDir, done))).rejects.toMatchObject({
    code: 'DATA_DIR_IN_USE',
  });
  await machine.stop();

  await asked<void>((done) => resetDataDir(machine.dataDir, done));

  const { found: fresh } = await machine.open();
  expect(fresh).toMatchObject({ kind: 'blank', identity: { run: 1, clusterId: undefined } });
  expect(fresh.identity.incarnation).not.toBe(found.identity.incarnation);
  expect((await readdir(machine.path('quarantine', 'reset-1'))).sort()).toEqual(
    ['identity.json', 'log', 'table-1', 'watermark.a', 'watermark.b'].sort(),
  );
});

test('a reset of a path that never held a node is refused, and creates nothing', async () => {
  const machine = await make();
  const missing = join(machine.root, 'missing');
  const empty = join(machine.root, 'empty');
  await mkdir(empty);

  for (const dataDir of [missing, empty]) {
    await expect(asked<void>((done) => resetDataDir(dataDir, done))).rejects.toMatchObject({
      code: 'DATA_DIR_UNSAFE',
      message: expect.stringContaining('holds no data of a node'),
    });
  }
  expect(await readdir(machine.root)).toEqual(['empty']);
  expect(await readdir(empty)).toEqual([]);
});

test('a directory like /var, with its own log folder, is not mistaken for a node, and keeps its mode', async () => {
  needsPosix('file modes');
  const machine = await make();
  for (const name of ['log', 'lock', 'lib', 'quarantine']) await mkdir(machine.path(name), { recursive: true });
  await chmod(machine.dataDir, 0o755);

  await expect(openAt(machine.dataDir)).rejects.toMatchObject({ code: 'DATA_DIR_UNSAFE' });
  await expect(asked<void>((done) => resetDataDir(machine.dataDir, done))).rejects.toMatchObject({
    code: 'DATA_DIR_UNSAFE',
    message: expect.stringContaining('holds no data of a node'),
  });

  expect((await readdir(machine.dataDir)).sort()).toEqual(['lib', 'lock', 'log', 'quarantine']);
  expect((await stat(machine.dataDir)).mode & 0o777).toBe(0o755);
});

test('a node whose identity was lost can be reset, also twice', async () => {
  const machine = await make();
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  await machine.stop();
  await rm(machine.path('identity.json'));

  for (let round = 0; round < 2; round += 1) await asked<void>((done) => resetDataDir(machine.dataDir, done));

  expect((await machine.open()).found.kind).toBe('blank');
});

test('only a reset ends a quarantine', async () => {
  const machine = await make();
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  await machine.stop();
  const log = await machine.newest('log', '.log');
  const whole = await readFile(log);
  await writeFile(log, whole.subarray(0, 0));
  expect((await machine.open()).found.kind).toBe('quarantined');
  await machine.stop();

  await writeFile(log, whole);
  const { store: still, found } = await machine.open();

  expect(found.kind).toBe('quarantined');
  await expect(asked<void>((done) => still.write(noWrite, done))).rejects.toMatchObject({ code: 'CORRUPT_STORAGE' });
  await machine.stop();
  await asked<void>((done) => resetDataDir(machine.dataDir, done));
  expect((await machine.open()).found.kind).toBe('blank');
});

test('the free disk space is reported', async () => {
  const machine = await make();
  const { store } = await machine.open();

  await expect.poll(() => store.bytesFree()).toBeGreaterThan(0);
});
