// Processes with the same options become members or clients of one cluster. Here they are four providers in one process.
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';

const freePort = () =>
  new Promise((resolve) => {
    const server = createServer().listen(0, '127.0.0.1', () => {
      const { port } = server.address();
      server.close(() => resolve(port));
    });
  });

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const founders = {};
for (const id of ['a', 'b', 'c']) founders[id] = `127.0.0.1:${await freePort()}`;

const providers = await Promise.all(
  ['a', 'b', 'c', 'd'].map((nodeId) =>
    Holdfast.open({
      join: 'auto',
      nodeId,
      founders,
      listen: founders[nodeId] ?? '127.0.0.1:0',
      dataDir: join(directory, nodeId),
    }),
  ),
);
console.log('roles:', providers.map((provider) => provider.role).join());

// The first grant of a new cluster takes 14 seconds: see docs/fleets.md.
const handle = await providers[3].acquireLock('report');
console.log('the last one has the lock:', handle.isHeld);
await handle.release();

await Promise.all(providers.map((provider) => provider.close()));
await rm(directory, { recursive: true });
