import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { LevelDbMachine } from '../storage/leveldb-machine.ts';
import { asked, entriesAfter, genesis, start, write } from '../storage/samples.ts';

it('a data directory of format 4 keeps the bytes of its identity and of a finished segment', async () => {
  const machine = await LevelDbMachine.make({ log: 'segments', random: () => '1'.repeat(32) });
  onTestFinished(() => machine.remove());
  const { store } = await machine.open();
  await asked((done) => store.form(genesis, done));
  for (const entry of entriesAfter(start, 8, { bytes: 8_000 })) {
    await write(store, { hardState: { term: 1, votedFor: 'a/1' }, entries: [entry] });
  }

  const identity = await readFile(machine.path('identity.json'));
  const segment = await readFile(machine.path('segments', '00000001.seg'));

  expect(JSON.parse(identity.toString())).toMatchObject({ format: 4, level: 3, log: 'segments' });
  expect(createHash('sha256').update(identity).update(segment).digest('hex')).toBe(
    'b6c8e8813fa428af2f96eb9787f70893ca3a3758a9caa9e522c03dc4ed2236fc',
  );
});
