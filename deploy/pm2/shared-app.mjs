// A worker of an application that PM2 runs several times. shared.config.cjs starts it.
import cluster from 'node:cluster';
import { createServer } from 'node:http';
import { Server } from 'node:net';
import { Holdfast } from 'holdfast';

const { DATA_DIR, PORT } = process.env;

const locks = await Holdfast.open({ dataDir: DATA_DIR, shared: true });

const server = createServer(async (_, response) => {
  try {
    // Requests wait while the node moves to another worker. During a reload of a busy machine that can happen several times.
    const token = await locks.createLock('report').use({ timeout: 20_000 }, ({ fencingToken }) => fencingToken);
    response.end(`${process.pid} made the report with token ${token}\n`);
  } catch (error) {
    response.writeHead(503).end(`${error.code}\n`);
  }
});
server.listen(Number(PORT), () => process.send?.('ready'));

// Without its node, a process cannot lock any more. PM2 starts it again.
locks.whenFailed().then((error) => {
  console.error(error);
  process.exit(1);
});

// PM2 stops a process with SIGINT.
process.once('SIGINT', async () => {
  // Waits up to 5 s for the requests that are under way.
  setTimeout(() => server.closeAllConnections(), 5_000).unref();
  // server.close() would close idle connections at once, also a new one whose request is about to arrive.
  setInterval(() => server.closeIdleConnections(), 1_000).unref();
  await new Promise((resolve) => Server.prototype.close.call(server, resolve));
  await locks.close();
  // Unlike process.exit(), this loses no connection that PM2 passes to this worker at the moment. The process ends by itself.
  cluster.worker?.disconnect();
});
