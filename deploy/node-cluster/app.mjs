// The primary process of node:cluster embeds a node, and its workers connect to it.
import cluster from 'node:cluster';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Server } from 'node:net';
import { Holdfast } from 'holdfast';

const { DATA_DIR = 'data/node', NODE_LISTEN = '127.0.0.1:7400', PORT = '3000', WORKERS = '2' } = process.env;

if (cluster.isPrimary) await lead();
else await work();

async function lead() {
  // A single node lists itself. On several machines, list all of them, and give each its nodeId.
  const node = await Holdfast.open({ dataDir: DATA_DIR, listen: NODE_LISTEN, members: { node: NODE_LISTEN } });
  let isStopping = false;
  for (let count = 0; count < Number(WORKERS); count += 1) cluster.fork();
  cluster.on('exit', () => {
    if (!isStopping) cluster.fork();
  });
  process.once('SIGTERM', async () => {
    isStopping = true;
    const workers = Object.values(cluster.workers);
    for (const worker of workers) worker.send('stop');
    // The node stays until the last worker has released its locks.
    await Promise.all(workers.map((worker) => once(worker, 'exit')));
    await node.close();
    // A connection that was meant for a killed worker would keep this process running.
    process.exit();
  });
}

async function work() {
  const connecting = Holdfast.connect({ endpoints: [NODE_LISTEN], label: `worker ${cluster.worker.id}` });
  const server = createServer(async (_, response) => {
    const client = await connecting;
    try {
      const token = await client.createLock('report').use({ timeout: 5_000 }, ({ fencingToken }) => fencingToken);
      response.end(`${process.pid} made the report with token ${token}\n`);
    } catch (error) {
      response.writeHead(503).end(`${error.code}\n`);
    }
  });
  process.once('message', async () => {
    // Waits up to 5 s for the requests that are under way.
    setTimeout(() => server.closeAllConnections(), 5_000).unref();
    // server.close() would close idle connections at once, also a new one whose request is about to arrive.
    setInterval(() => server.closeIdleConnections(), 1_000).unref();
    await new Promise((resolve) => Server.prototype.close.call(server, resolve));
    await (await connecting).close();
    // Unlike process.exit(), this loses no connection that the primary passes to this worker at the moment.
    cluster.worker.disconnect();
  });
  await connecting;
  server.listen(Number(PORT));
}
