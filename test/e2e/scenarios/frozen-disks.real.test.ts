import { describe, it } from 'vitest';
import { DiskImage } from '../../chaos/power/disk-image.ts';
import { missingForPowerLoss } from '../../chaos/power/missing.ts';
import { run } from '../../support/cli.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { serve } from '../../support/program.ts';
import { lockHoldingNode, untilHolding } from '../lock-holding-node.ts';

const missing = await missingForPowerLoss();
if (missing !== undefined) console.warn(`The tests of frozen disks are skipped: they need ${missing}`);

const three = ['a', 'b', 'c'];
const sessionTtl = 10_000;

const embedded = (thread: boolean) => lockHoldingNode({ thread, journal: undefined });

describe
  .skipIf(missing !== undefined)
  .concurrent('a file system that is frozen for longer than the session TTL', () => {
    it.for([
      { nodes: 'three nodes of serve', ids: three, program: serve },
      { nodes: 'three embedded nodes', ids: three, program: embedded(false) },
      { nodes: 'three embedded nodes with threads', ids: three, program: embedded(true) },
      { nodes: 'a single node', ids: ['a'], program: embedded(false) },
    ])('costs no lock under $nodes, and doctor names the disks', async ({ ids, program }, { expect }) => {
      using folder = temporaryDirectory();
      const disk = await DiskImage.create(folder.path, 'all');
      using _mount = { [Symbol.dispose]: () => disk.close() };
      await using cluster = await ProcessCluster.start(ids, { program, folder: disk.path });
      if (program !== serve) for (const id of ids) await untilHolding(cluster.node(id));
      const client = await cluster.connect({ sessionTtl });
      const handle = await client.acquireLock('held');
      const holds = async () => (await client.list()).locks.map(({ name, holders }) => [name, holders[0]?.token]);
      const before = await holds();

      using frozen = await disk.freeze();
      const patient = client.createLock('patient').use(() => 'served');
      await expect(client.acquireLock('impatient', { timeout: 0.5 * sessionTtl })).rejects.toThrow();
      const doctor = run(['doctor', '--endpoints', cluster.endpoints.join()]);
      await expect(client.acquireLock('impatient', { timeout: sessionTtl })).rejects.toThrow();
      const { out } = await doctor;
      frozen[Symbol.dispose]();

      expect(await patient).toBe('served');
      await expect.poll(holds).toEqual(before);
      expect(handle.isHeld).toBe(true);
      expect(out).toContain('see "Most disks are slow or paused"');
      for (const id of ids) expect(out).toContain(`${id} waits for its disk`);
    });
  });
