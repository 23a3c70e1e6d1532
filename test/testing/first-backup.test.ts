import { expect, it, vi } from 'vitest';
import { collected } from '../backup/collected.ts';
import { start } from './start.ts';

// Like a busy machine, on which a module is loaded after many turns of the event loop.
vi.mock('../../src/backup/index.ts', async (load) => {
  for (let turn = 0; turn < 20_000; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  return load();
});

it('no virtual time passes while the code for backups is loaded', async () => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client();
  const guard = await cluster.settle(client.acquireLock('x'));
  await cluster.settle(client.createRegister('row').set('kept', { guard }));
  const before = cluster.now;

  const lines = await cluster.settle(collected(client.backup()));

  expect(lines.join('')).toContain('"kept"');
  expect(cluster.now - before).toBeLessThan(100);
});
