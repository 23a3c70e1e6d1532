import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Holdfast, type HoldfastNode, type LockHandle } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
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
    cpSync(`${path}.old`, path, { recursive: true });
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
  await using former = await Holdfast.open(options);
  move(options.dataDir);
  await using next = await Holdfast.open(options);
  await next.acquireLock('job');

  await former.close();

  await using guest = await Holdfast.open(options);
  expect(await guest.tryAcquireLock('job')).toBeNull();
});
