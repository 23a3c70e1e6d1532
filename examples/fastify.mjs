// An HTTP service with Fastify. Each order is shipped by one request at a time, whichever process gets it.
// Each replica embeds a node. Its variables are in docs/production.md, and a single process lists only itself:
//   HOLDFAST_MEMBERS=a=127.0.0.1:7400 HOLDFAST_DATA_DIR=.data/fastify node examples/fastify.mjs
import Fastify from 'fastify';
import { optionsFromEnv } from 'holdfast/env';
import { holdfastPlugin } from 'holdfast/fastify';

const app = Fastify();
await app.register(holdfastPlugin, { ...optionsFromEnv(), thread: true });

app.addHook('onSend', async (_request, reply) => {
  if (reply.statusCode === 503) reply.header('retry-after', '1');
});

// A request waits for less time than its caller does, and leaves the queue if the caller has gone.
const lock = { name: 'orders/:id', timeout: 1_000, cancelOnDisconnect: true };
app.post('/orders/:id/ship', { config: { lock } }, async (request) => {
  await new Promise((resolve) => setTimeout(resolve, 100));
  return { id: request.params.id, token: request.lock.fencingToken };
});
app.get('/orders/:id', async (request) => {
  const { holders } = await app.holdfast.inspect(`orders/${request.params.id}`);
  return { isShipping: holders.length > 0 };
});

// A service calls app.listen here. This example sends requests to itself instead, for an order of its own.
const order = `orders/${process.pid}`;
const ship = () => app.inject({ method: 'POST', url: `/${order}/ship` });
const refused = await app.holdfast.createLock(order).use(ship);
console.log(refused.statusCode, refused.headers['retry-after']); // 503 1: the order was locked for too long
const shipped = await ship();
console.log(shipped.statusCode); // 200
console.log((await app.inject(`/${order}`)).json()); // { isShipping: false }
await app.close();
if (refused.headers['retry-after'] !== '1' || shipped.statusCode !== 200) process.exitCode = 1;
