import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { Holdfast } from 'holdfast';
import { optionsFromEnv } from 'holdfast/env';
import { pino } from 'pino';
import { shipOrder } from './orders.mjs';

const logger = pino();
const holdfast = await Holdfast.open({
  ...optionsFromEnv(),
  thread: true, // the node goes on while your code is busy
  logger, // says why a lock was lost, or a node is in trouble
  waitForLeader: false, // the service also starts while the cluster is down
});
holdfast.whenFailed().then((err) => {
  logger.fatal({ err }, 'the node has failed');
  process.exit(1); // your supervisor starts the service again
});

const app = express();
app.get('/healthz', (_request, response) => response.send('ok\n'));
const ship = (_id, { signal }) => sleep(500, undefined, { signal }); // your work, which stops if the lock is lost
app.post('/orders/:id/ship', shipOrder(holdfast, ship));
app.use((err, _request, response, next) => {
  if (err.statusCode !== 503) return next(err);
  logger.warn({ err }, 'a request did not get its lock');
  response.set('Retry-After', '1').sendStatus(503);
});
const server = app.listen(process.env.PORT ?? 3000);

async function stop() {
  const gracePeriod = 20_000;
  const signal = AbortSignal.timeout(gracePeriod);
  signal.addEventListener('abort', () => server.closeAllConnections());
  holdfast.drain(); // the other replicas no longer count on this one
  server.maxRequestsPerSocket = 1; // keeps no connection alive
  setInterval(() => server.closeIdleConnections(), 100).unref();
  await new Promise((resolve) => server.close(resolve)); // the requests finish first
  await holdfast.close({ gracePeriod, signal }); // then other work under a lock, and the node stops
}
process.once('SIGTERM', stop).once('SIGINT', stop);
