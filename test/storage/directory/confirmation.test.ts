import { rm } from 'node:fs/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WatermarkFile } from '../../../storage/log/watermark-file.ts';
import { isPosix } from '../../systems.ts';
import { LevelDbMachine, reasonOf } from '../leveldb-machine.ts';
import { asked, genesis } from '../samples.ts';

async function member() {
  const machine = await LevelDbMachine.make();
  onTestFinished(() => machine.remove());
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  return { machine, store, confirm: () => asked<boolean>((done) => store.confirmDirectory(done)) };
}

it('each confirmation of a directory waits for a synced write of its own, and leaves the data sound', async () => {
  const { machine, confirm } = await member();
  using writes = vi.spyOn(WatermarkFile.prototype, 'write');

  expect([await confirm(), await confirm()]).toEqual([true, true]);

  expect(writes).toHaveResolvedTimes(2);
  await machine.stop();
  expect(await reasonOf(machine)).toBe('opened as member');
});

it.runIf(isPosix)('a directory that is gone is not confirmed, although its open files take the write', async () => {
  const { machine, confirm } = await member();

  await rm(machine.dataDir, { recursive: true });

  expect(await confirm()).toBe(false);
});

it('a store that closes meanwhile confirms nothing, because a successor may get its directory', async () => {
  const { store, confirm } = await member();

  const confirmed = confirm();
  store.close(() => undefined);

  expect(await confirmed).toBe(false);
});
