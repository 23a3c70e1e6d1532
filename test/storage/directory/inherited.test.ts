import { closeSync, constants, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { lockDirectory, openLock } from '../../../storage/directory/directory-lock.ts';
import { layoutOf } from '../../../storage/directory/layout.ts';
import { freshDirectory } from '../../host/thread/threads.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { needsPosix } from '../../systems.ts';

const built = new URL('../../../dist/unbundled/storage/directory/wait-for-lock.js', import.meta.url).href;

const locksOnRequest = `
  const { lockDataDir } = await import(${JSON.stringify(built)});
  for await (const _ of process.stdin) {
    globalThis.lock = await lockDataDir(process.argv[1], { waitMs: 0 }).catch((error) => error);
    console.log(lock.code ?? 'locked');
  }`;

it('a child process that was started under the lock gets the directory after its parent, and not before', async () => {
  const layout = layoutOf(await freshDirectory());
  const lock = await lockDirectory(layout);
  const child = new Subprocess(['--input-type=module', '--eval', locksOnRequest, layout.root]);
  onTestFinished(async () => void (await child.kill()));
  const attempt = async (): Promise<string> => {
    child.write('\n');
    return await child.nextLine();
  };

  expect(await attempt()).toBe('DATA_DIR_IN_USE');
  await lock.close();
  expect(await attempt()).toBe('locked');
  await expect(lockDirectory(layout)).rejects.toMatchObject({ code: 'DATA_DIR_IN_USE' });
});

it.each([false, true])(
  'a lock of release 0.1.0, without a claim, counts as use (its file was read: %s)',
  async (isRead) => {
    needsPosix('record locks');
    const layout = layoutOf(await freshDirectory());
    const database = await openLock(layout.lock);
    onTestFinished(() => database.close());
    if (isRead) readFileSync(join(layout.lock, 'LOCK'));

    // An error of LevelDB as the cause would mean that it has closed the file, and so has ended the lock.
    const refusal = await lockDirectory(layout).catch((error) => error);
    expect([refusal.code, refusal.cause]).toEqual(['DATA_DIR_IN_USE', undefined]);
  },
);

it.each([
  ['a reader', constants.O_RDONLY],
  ['a reset by root', constants.O_RDWR | constants.O_NONBLOCK],
])('the descriptor of %s counts too, because closing it would end the lock', async (_who, flags) => {
  needsPosix('record locks');
  const layout = layoutOf(await freshDirectory());
  await (await lockDirectory(layout)).close();
  const descriptor = openSync(join(layout.lock, 'LOCK'), flags);
  onTestFinished(() => closeSync(descriptor));

  await expect(lockDirectory(layout)).rejects.toThrow('in use by this process already');
});
