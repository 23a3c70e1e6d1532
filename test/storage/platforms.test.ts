import { fstatSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { syncContent, syncFile } from '../../storage/descriptor-sync.ts';
import { systemError, wrapSyncs } from './file-calls.ts';
import { LevelDbMachine } from './leveldb-machine.ts';
import { asked, checkpoint, entriesAfter, genesis, positionOf, start, write } from './samples.ts';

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

async function make(): Promise<LevelDbMachine> {
  const machine = await LevelDbMachine.make();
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
