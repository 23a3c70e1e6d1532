import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { Holdfast, type HoldfastNode, type LockHandle } from '../../src/index.ts';
import { DirectoryWatch } from '../../storage/directory/directory-watch.ts';
import { readIdentity } from '../../storage/directory/identity.ts';
import { layoutOf } from '../../storage/directory/layout.ts';
import { StorageError } from '../../storage/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { pollMsMax, until } from '../support/waiting.ts';
import { recordingLogger } from './thread/threads.ts';

// Windows refuses to delete or move a directory with open files.
const test = it.skipIf(process.platform === 'win32').concurrent;

/** A node makes new files for a while after its first start, and would stop at their errors. So this is its second. */
async function open(dataDir: string, more: object = {}): Promise<HoldfastNode> {
  const options = { ...quick, dataDir, closeTimeout: pollMsMax, logger: recordingLogger().logger };
  {
    await using first = await Holdfast.open(options);
    await first.createLock('first').use(() => {});
  }
  return Holdfast.open({ ...options, ...more });
}

async function lossOf(handle: LockHandle): Promise<string> {
  await until('the lock is lost', () => handle.signal.aborted);
  return handle.signal.reason.message;
}

const move = (path: string): void => renameSync(path, `${path}.old`);

const accidents: Readonly<Record<string, (path: string) => void>> = {
  deleted: (path) => rmSync(path, { recursive: true, maxRetries: 5 }),
  moved: move,
  emptied(path) {
    for (const name of readdirSync(path)) rmSync(join(path, name), { recursive: true, maxRetries: 5 });
  },
  'replaced by a file'(path) {
    move(path);
    writeFileSync(path, '');
  },
  'replaced by its copy'(path) {
    move(path);
    cpSync(`${path}.old`, path, { recursive: true, filter: (file) => !file.includes('.socket-') });
  },
  'replaced file by file, as by rsync'(path) {
    for (const name of ['identity.json', 'watermark.a', 'watermark.b']) {
      cpSync(join(path, name), join(path, '.copy'));
      renameSync(join(path, '.copy'), join(path, name));
    }
  },
};

test.each<[string, object]>([
  ...Object.keys(accidents).map((name): [string, object] => [name, {}]),
  ['deleted', { shared: true }],
  ['deleted', { thread: true }],
  ['replaced by its copy', { thread: true }],
])('a node stops and tells its holder why, if its directory is %s: %j', async (accident, options) => {
  using directory = temporaryDirectory();
  const dataDir = join(directory.path, 'locks');
  await using node = await open(dataDir, options);
  const handle = await node.acquireLock('job');

  accidents[accident]?.(dataDir);

  expect(await lossOf(handle)).toMatch(/the data directory .*locks was (deleted or moved|replaced)/);
  await expect(node.acquireLock('other')).rejects.toMatchObject({ code: 'BACKEND' });
});

test('a node watches the directory that it has opened, also after a link in its path has moved', async () => {
  using directory = temporaryDirectory();
  const at = (path: string): string => join(directory.path, path);
  for (const release of ['one', 'two']) mkdirSync(at(release));
  symlinkSync('one', at('current'));
  await using node = await open(at('current/locks'));
  const handle = await node.acquireLock('job');

  symlinkSync('two', at('next'));
  renameSync(at('next'), at('current'));
  // When a later node has noticed its own loss, the first one has had a check too.
  await using witness = await open(at('witness'));
  const witnessed = await witness.acquireLock('job');
  move(at('witness'));
  await lossOf(witnessed);

  expect(await handle.verify()).toBe(true);
  move(at('one'));
  expect(await lossOf(handle)).toContain('one/locks was deleted or moved');
});

test('a shared node that has lost its directory leaves the socket and record of the next one alone', async () => {
  using directory = temporaryDirectory();
  const options = {
    ...quick,
    dataDir: join(directory.path, 'locks'),
    shared: true as const,
    logger: recordingLogger().logger,
  };
  await using former = await open(options.dataDir, options);
  move(options.dataDir);
  await using next = await Holdfast.open(options);
  await next.acquireLock('job');

  await former.close();

  await using guest = await Holdfast.open(options);
  expect(await guest.tryAcquireLock('job')).toBeNull();
});

const share = (dataDir: string, thread = false) =>
  Holdfast.open({ ...quick, dataDir, shared: true, thread, logger: recordingLogger().logger });

test.each([
  ['deleted', false],
  ['deleted', true],
  ['emptied', false],
  ['replaced by its copy', false],
  ['replaced file by file, as by rsync', false],
])('no guest takes over, and each learns why, if the directory is %s; thread: %s', async (accident, thread) => {
  using directory = temporaryDirectory();
  const dataDir = join(directory.path, 'locks');
  await using _host = await open(dataDir, { shared: true, thread });
  await using rival = await share(dataDir, thread);
  await using holder = await share(dataDir, thread);
  const handle = await holder.acquireLock('job');
  const waiting = rival.acquireLock('job').catch((error: unknown) => error);

  accidents[accident]?.(dataDir);

  const cause = /the data directory .*locks was (deleted or moved|replaced)/;
  expect(await waiting).toMatchObject({ code: 'BACKEND', message: expect.stringMatching(cause) });
  expect(await lossOf(handle)).toMatch(cause);
  expect(existsSync(dataDir)).toBe(accident !== 'deleted');
});

test.each([false, true])(
  'a guest takes over in its own directory after a link has moved; thread: %s',
  async (thread) => {
    using directory = temporaryDirectory();
    const at = (path: string): string => join(directory.path, path);
    for (const release of ['one', 'two']) mkdirSync(at(release));
    symlinkSync('one', at('current'));
    await using host = await share(at('current/new/locks'), thread);
    await using guest = await share(at('current/new/locks'), thread);
    const handle = await guest.acquireLock('job');

    symlinkSync('two', at('next'));
    renameSync(at('next'), at('current'));
    await host.close();

    await until('the guest hosts', () => guest.role === 'host');
    expect([await handle.verify(), readdirSync(at('two'))]).toEqual([true, []]);
  },
);

test.each([open, share])('a data directory that is a link itself is refused: %#', async (openIn) => {
  using directory = temporaryDirectory();
  mkdirSync(join(directory.path, 'real'));
  symlinkSync('real', join(directory.path, 'link'));

  await expect(openIn(join(directory.path, 'link'))).rejects.toThrow('is a symbolic link');
});

test('a restart is enough if only the lock file was removed, as the error says', async () => {
  using directory = temporaryDirectory();
  await using node = await open(directory.path);
  const { clusterId } = node.status();
  const handle = await node.acquireLock('job');

  rmSync(join(directory.path, 'lock', 'LOCK'));

  expect(await lossOf(handle)).toContain('a restart is enough');
  await node.close();
  await using again = await open(directory.path);
  expect(again.status().clusterId).toBe(clusterId);
});

async function threeAddresses(): Promise<Record<'a' | 'b' | 'c', string>> {
  const [a, b, c] = await freePorts(3);
  return { a: `127.0.0.1:${a}`, b: `127.0.0.1:${b}`, c: `127.0.0.1:${c}` };
}

test('two nodes of three go on with their locks when the directory of the third is deleted', async () => {
  using directory = temporaryDirectory();
  const members = await threeAddresses();
  const options = { ...quick, members, insecure: true, logger: recordingLogger().logger };
  const start = (nodeId: keyof typeof members) =>
    Holdfast.open({ ...options, nodeId, listen: members[nodeId], dataDir: join(directory.path, nodeId) });
  const nodes = await Promise.all([start('a'), start('b'), start('c')]);
  await using a = nodes[0];
  await using b = nodes[1];
  await using c = nodes[2];
  const [lost, kept] = [await a.acquireLock('lost'), await b.acquireLock('kept')];

  accidents['deleted']?.(join(directory.path, 'a'));

  await lossOf(lost);
  await c.acquireLock('new');
  expect([a.status().role, await kept.verify(), await c.tryAcquireLock('kept')]).toEqual(['failed', true, null]);
});

test('a node stops if only its log is replaced by an earlier copy, and the next start refuses that log', async () => {
  using directory = temporaryDirectory();
  const [dataDir, copy] = [join(directory.path, 'locks'), join(directory.path, 'copy')];
  const segment = join(dataDir, 'segments', '00000001.seg');
  {
    await using first = await open(dataDir);
    await first.createLease('level', 'raised').tryAcquire({ ttl: 60_000 });
    await until('the log is in segments', () => existsSync(segment) && !existsSync(layoutOf(dataDir).log));
  }
  {
    await using node = await open(dataDir);
    cpSync(segment, copy);
    const handle = await node.acquireLock('job');

    // What a process leaves that exits as soon as it is told.
    handle.on('lost', () => cpSync(dataDir, copy, { recursive: true }));
    renameSync(copy, segment);

    expect(await lossOf(handle)).toContain('00000001.seg is another file');
  }
  for (const path of [dataDir, copy]) await expect(open(path)).rejects.toMatchObject({ code: 'QUARANTINED' });
});

async function expectNewMemberAfter(accident: (path: string) => unknown): Promise<void> {
  using directory = temporaryDirectory();
  const at = (path: string): string => join(directory.path, path);
  for (const release of ['one', 'two']) mkdirSync(at(release));
  symlinkSync('one', at('current'));
  const founders = await threeAddresses();
  const options = {
    ...quick,
    founders,
    insecure: true,
    sessionTtl: 10_000,
    readyTimeout: 50_000,
    logger: recordingLogger().logger,
  };
  const start = (nodeId: keyof typeof founders) =>
    Holdfast.open({ ...options, join: 'auto', nodeId, listen: founders[nodeId], dataDir: at(`current/${nodeId}`) });
  const processes = await Promise.all([start('a'), start('b'), start('c')]);
  await using a = processes[0];
  await using b = processes[1];
  await using _c = processes[2];
  const handle = await a.acquireLock('job');
  await until('a votes', () => a.role === 'voter');
  const before = await readIdentity(layoutOf(at('one/a')), { nodeId: 'a', levelMax: Number.POSITIVE_INFINITY });

  symlinkSync('two', at('next'));
  renameSync(at('next'), at('current'));
  await accident(at('one/a'));

  await until('its node has stopped', () => a.role === 'client');
  await until('it hosts a node again', () => a.role !== 'client');
  const after = await readIdentity(layoutOf(at('one/a')), { nodeId: 'a', levelMax: Number.POSITIVE_INFINITY });
  expect(after?.clusterId).toBe(before?.clusterId);
  expect(after?.incarnation).not.toBe(before?.incarnation);
  expect([await handle.verify(), await b.tryAcquireLock('job'), readdirSync(at('two'))]).toEqual([true, null, []]);
}

test.each(['deleted', 'replaced file by file, as by rsync'])(
  'a process of a fleet keeps its lock, and returns as a new member behind a moved link, if its directory is %s',
  (accident) => expectNewMemberAfter((path) => accidents[accident]?.(path)),
);

it.skipIf(process.platform === 'win32')(
  'a process of a fleet refuses a copy even if another error stops its node first',
  async () => {
    const { start } = DirectoryWatch.prototype;
    using _watch = vi.spyOn(DirectoryWatch.prototype, 'start').mockImplementation(function (
      this: DirectoryWatch,
      lost,
    ) {
      start.call(this, () => lost(new StorageError('BACKEND', 'a write has failed')));
    });

    await expectNewMemberAfter((path) => accidents['replaced file by file, as by rsync']?.(path));
  },
);
