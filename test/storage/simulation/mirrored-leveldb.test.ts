import { expect, it } from 'vitest';
import { RandomStream } from '../../../src/testing/random-stream.ts';
import { type LevelDbHost, MirroredLevelDb } from './mirrored-leveldb.ts';
import { SimulatedFile } from './simulated-file.ts';
import { SimulatedFileSystem } from './simulated-file-system.ts';
import { SimulatedProcess } from './simulated-process.ts';
import { SystemCalls } from './system-calls.ts';

async function openAndClose(files: SimulatedFileSystem): Promise<void> {
  const process = new SimulatedProcess(new RandomStream(1, 'calls'));
  const host: LevelDbHost = { files, process, calls: new SystemCalls(files, process), databases: new Set() };
  const database = new MirroredLevelDb(host, '/log', { createIfMissing: true });
  const work = database.open().then(() => database.close());
  await process.run(work, { slow: /^$/, timerChance: 0, endsBefore: () => false, timerFired: () => {} });
}

it('the mirror of LevelDB stores the manifest that CURRENT names, although a crash has left a later one', async () => {
  const files = new SimulatedFileSystem();
  await openAndClose(files);
  files.create('/log/MANIFEST-000099', new SimulatedFile());

  await openAndClose(files);

  const manifest = files.file(`/log/${files.file('/log/CURRENT').read().toString().trim()}`);
  expect([manifest.size > 0, manifest.isSynced]).toEqual([true, true]);
});
