import { once } from 'node:events';
import { type ClientHttp2Session, connect, createServer, type Http2Session } from 'node:http2';
import { afterEach, expect, it } from 'vitest';
import { SilenceWatch } from '../../../src/transport/listen/silence-watch.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';

const closing: (() => unknown)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

const intervalMs = 1_000;

/** Answered after everything that the other side said before it. */
const pinged = (session: Http2Session): Promise<void> =>
  new Promise((resolve, reject) => void session.ping((error) => (error === null ? resolve() : reject(error))));

interface Watched {
  readonly clock: VirtualClock;
  readonly accepted: Http2Session;
  readonly client: ClientHttp2Session;
  readonly pings: readonly unknown[];
}

async function watched(): Promise<Watched> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const bound = server.address();
  const client = connect(`http://127.0.0.1:${typeof bound === 'object' ? bound?.port : 0}`).on(
    'error',
    () => undefined,
  );
  closing.push(
    () => client.destroy(),
    () => server.close(),
  );
  const pings: unknown[] = [];
  client.on('ping', (payload) => pings.push(payload));
  const [[accepted]] = await Promise.all([once(server, 'session'), once(client, 'remoteSettings')]);
  await pinged(client);
  const clock = new VirtualClock();
  new SilenceWatch(accepted, clock, intervalMs);
  return { clock, accepted, client, pings };
}

it('a connection on which something arrives in each interval gets no ping', async () => {
  const { clock, client, pings } = await watched();

  for (let interval = 0; interval < 5; interval += 1) {
    clock.pass(intervalMs);
    await pinged(client);
  }

  expect(pings).toEqual([]);
});

it('a silent connection stays open while it answers pings', async () => {
  const { clock, accepted, client } = await watched();

  for (let round = 0; round < 3; round += 1) {
    clock.pass(2 * intervalMs);
    await once(client, 'ping');
    await pinged(client);
  }

  expect(accepted.destroyed).toBe(false);
});

it('a silent connection is closed when its ping has been unanswered for an interval', async () => {
  const { clock, accepted } = await watched();

  clock.pass(3 * intervalMs - 1);
  const wasClosedEarly = accepted.destroyed;
  clock.pass(1);

  expect([wasClosedEarly, accepted.destroyed]).toEqual([false, true]);
});
