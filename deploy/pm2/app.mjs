// A worker of an application that PM2 runs several times. ecosystem.config.cjs starts it.
import cluster from 'node:cluster';
import { createServer } from 'node:http';
import { Server } from 'node:net';
import { Holdfast } from 'holdfast';

const { HOLDFAST_ENDPOINTS, PORT } = process.env;

const client = await Holdfast.connect({ endpoints: HOLDFAST_ENDPOINTS.split(','), label: `app ${process.pid}` });

const server = createServer(async (_, response) => {
  try {
    const token = await client.createLock('report').use({ timeout: 5_000 }, ({ fencingToken }) => fencingToken);
    response.end(`${process.pid} made the report with token ${token}\n`);
  } catch (error) {
    response.writeHead(503).end(`${error.code}\n`);
  }
});
server.listen(Number(PORT), () => process.send?.('ready'));

// PM2 stops a process with SIGINT.
process.once('SIGINT', async () => {
  // Waits up to 5 s for the requests that are under way.
  setTimeout(() => server.closeAllConnections(), 5_000).unref();
  // server.close() would close idle connections at once, also a new one whose request is about to arrive.
  setInterval(() => server.closeIdleConnections(), 1_000).unref();
  await new Promise((resolve) => Server.prototype.close.call(server, resolve));
  await client.close();
  // Unlike process.exit(), this loses no connection that PM2 passes to this worker at the moment. The process ends by itself.
  cluster.worker?.disconnect();
});
