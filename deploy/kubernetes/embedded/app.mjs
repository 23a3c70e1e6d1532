// A web application whose pods are the nodes of the cluster. app.yaml runs it.
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Holdfast } from 'holdfast';

const { POD_NAME, APP_PORT, DRAIN_MS } = process.env;
const { DATA_DIR, NODE_LISTEN, NODE_ADVERTISE, NODE_HEALTH, MEMBERS, JOIN, SEALED } = process.env;

let node;
let isStopping = false;

process.once('SIGTERM', async () => {
  // A node that is not open yet has nothing to hand over.
  if (node === undefined) process.exit();
  isStopping = true;
  // The other pods no longer count on this one.
  node.drain();
  // Kubernetes still sends requests for some seconds after it has decided to stop a pod.
  await sleep(Number(DRAIN_MS));
  // Waits for the requests that are under way. Browsers also keep connections without a request.
  setTimeout(() => server.closeAllConnections(), 5_000).unref();
  await new Promise((resolve) => server.close(resolve));
  // Releases the locks of this pod and hands over leadership.
  await node.close();
});

const server = createServer(async (request, response) => {
  if (request.url === '/ready') return response.writeHead(isStopping ? 503 : 200).end();
  try {
    const token = await node.createLock('report').use({ timeout: 5_000 }, ({ fencingToken }) => fencingToken);
    response.end(`${POD_NAME} made the report with token ${token}\n`);
  } catch (error) {
    response.writeHead(503).end(`${error.code}\n`);
  }
});

node = await Holdfast.open({
  nodeId: POD_NAME,
  dataDir: DATA_DIR,
  listen: NODE_LISTEN,
  advertise: NODE_ADVERTISE,
  healthListen: NODE_HEALTH,
  members: JSON.parse(MEMBERS),
  join: JOIN === 'true',
  sealed: SEALED === 'true',
  insecure: true,
  thread: true,
  // The first start waits for all pods, and a new machine can take minutes.
  waitForLeader: false,
});
node.whenFailed().then((error) => {
  console.error(error);
  // Kubernetes starts the container again.
  process.exit(1);
});
server.listen(Number(APP_PORT));
