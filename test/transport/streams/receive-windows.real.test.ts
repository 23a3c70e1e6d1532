import { once } from 'node:events';
import { type ClientHttp2Session, connect, createServer, type ServerHttp2Session } from 'node:http2';
import { afterEach, expect, it } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import { onlyHttp2 } from '../../support/proxied-connection.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { append, heartbeat, TestNode } from '../node.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

/** By this clock, a stall of a busy machine is too short to look like a long queue, which would shrink the window. */
const slowClock = { ...systemClock, now: () => systemClock.now() / 20 };

const start = async (nodeId: string): Promise<TestNode> => {
  const node = new TestNode(nodeId, { clock: slowClock });
  closing.push(() => node.transport.close());
  return node.start();
};

const kibibyte = 1_024;

/** Answered after everything that the other side said before it. */
const pinged = (session: ClientHttp2Session | ServerHttp2Session): Promise<void> =>
  new Promise((resolve, reject) => void session.ping((error) => (error === null ? resolve() : reject(error))));

it('a node gives inbound connections a receive window above the 64 KiB of HTTP/2', async () => {
  const node = await start('a');
  const session = connect(`http://${node.address}`).on('error', () => undefined);
  closing.push(() => session.destroy());
  await once(session, 'remoteSettings');
  await pinged(session);

  expect(session.remoteSettings.initialWindowSize).toBeGreaterThanOrEqual(4_096 * kibibyte);
  expect(session.state.remoteWindowSize).toBeGreaterThanOrEqual(256 * kibibyte);
});

it('a node gives outbound connections a receive window above the 64 KiB of HTTP/2', async () => {
  const node = await start('a');
  const server = createServer().listen(0, '127.0.0.1');
  closing.push(() => server.close());
  await once(server, 'listening');
  const bound = server.address();
  const port = bound !== null && typeof bound === 'object' ? bound.port : 0;
  const sessions: ServerHttp2Session[] = [];
  server.on('session', (session) => sessions.push(session));
  closing.push(() => {
    for (const session of sessions) session.destroy();
  });

  node.transport.setPeers([{ nodeId: 'b', address: `127.0.0.1:${port}` }]);
  // A probe comes and goes before.
  const opened = (): readonly ServerHttp2Session[] => sessions.filter(({ destroyed }) => !destroyed);
  const allowed = (): number => Math.max(0, ...opened().map(({ state }) => state.remoteWindowSize ?? 0));

  await expect.poll(allowed).toBeGreaterThanOrEqual(1_000 * kibibyte);
  expect(opened()[0]?.remoteSettings.initialWindowSize).toBeGreaterThanOrEqual(1_000 * kibibyte);
});

it.each([
  ['over a bulk connection', undefined, 256],
  ['in small messages over a bulk connection', undefined, 16],
  ['over gRPC', onlyHttp2, 256],
])('log entries %s can have half a megabyte or more in flight', async (_, firewall, kibibytes) => {
  const [a, b] = [await start('a'), await start('b')];
  const proxy = await TcpProxy.to(b.port, firewall);
  closing.push(() => proxy.close());
  proxy.delay(50);
  proxy.limit(125_000_000, 16_384 * kibibyte);
  a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
  await a.until(() => a.ups.length > 0);

  // As many at once as a queue takes, and more as they arrive.
  const [count, ahead] = [8_192 / kibibytes, 2_048 / kibibytes];
  for (let sent = 0; sent < count; sent += 1) {
    await b.until(() => b.messages('append').length >= sent - ahead);
    a.transport.send(b.member, [append(a, b, sent, kibibytes * kibibyte)]);
  }
  await b.until(() => b.messages('append').length >= count - ahead);

  expect(proxy.underwayBytesMax).toBeGreaterThan(512 * kibibyte);
});

it('log entries wait in the sender while a bulk connection confirms nothing', async () => {
  const [a, b] = [await start('a'), await start('b')];
  const proxy = await TcpProxy.to(b.port);
  closing.push(() => proxy.close());
  a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
  await a.until(() => a.ups.length > 0);
  proxy.connections.find(({ kind }) => kind === 'bulk')?.hold('down');

  for (let sent = 0; sent < 256; sent += 1) a.transport.send(b.member, [append(a, b, sent, 16 * kibibyte)]);
  await b.until(() => b.messages('append').length > 0);
  // Meanwhile, entries that were not held back would arrive.
  for (let round = 1; round <= 20; round += 1) {
    a.transport.send(b.member, [heartbeat(a, b, round)]);
    await b.until(() => b.messages('heartbeat').length === round);
  }

  expect(b.messages('append').length).toBeLessThanOrEqual(16);
  proxy.resume();
  await b.until(() => b.messages('append').length === 256);
});
