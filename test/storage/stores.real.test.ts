import { MemoryDisk, MemoryStore } from '../../storage/index.ts';
import { storeContract } from './contract.ts';
import { LevelDbMachine } from './leveldb-machine.ts';
import { snapshotContract } from './snapshot-contract.ts';
import type { Machine } from './store-harness.ts';

async function memoryMachine(): Promise<Machine> {
  const disk = new MemoryDisk();
  return {
    store: () =>
      new MemoryStore(disk, {
        nodeId: 'n1',
        incarnation: '0123456789abcdef0123456789abcdef',
        schedule: (_, run) => queueMicrotask(run),
      }),
    remove: async () => disk.wipe(),
  };
}

storeContract('MemoryStore', memoryMachine);
storeContract('LevelDbStore', () => LevelDbMachine.make());
snapshotContract('MemoryStore', memoryMachine);
snapshotContract('LevelDbStore', () => LevelDbMachine.make());
storeContract('LevelDbStore with segments', () => LevelDbMachine.make({ log: 'segments' }));
snapshotContract('LevelDbStore with segments', () => LevelDbMachine.make({ log: 'segments' }));
