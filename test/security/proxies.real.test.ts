import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { knownLevels } from '../../src/commands/index.ts';
import { Holdfast } from '../../src/index.ts';
import { systemClock } from '../../src/platform/index.ts';
import {
  CertificateStore,
  type ClientAcceptor,
  type ConnectOptions,
  connectClient,
  sourcesIn,
  type TlsSecurity,
} from '../../src/transport/index.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { Authority } from '../support/authority.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { TcpProxy } from '../support/proxy.ts';
import { quick } from '../support/quick.ts';
import { TestNode, Waitable } from '../transport/node.ts';

const authority = new Authority();
const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});
afterAll(() => authority.remove());

function tlsOf(nodeId: string, issuer: Authority = authority): TlsSecurity {
  const { directory } = issuer.issue(nodeId, {
    names: [`URI:holdfast:node:${nodeId}`, 'DNS:localhost', 'IP:127.0.0.1'],
  });
  const store = new CertificateStore(sourcesIn(directory), { kind: 'node', refusal: () => undefined });
  return { certificates: () => store.current };
}

const [tlsOfA, tlsOfB] = [tlsOf('a'), tlsOf('b')];
const ignore = (): void => undefined;
const clients: ClientAcceptor = {
  accept: () => ({
    hello: { clusterId: 'c', nodeId: 'a' },
    handlers: { receive: ignore, drained: ignore, closed: ignore },
  }),
};

async function start(nodeId: string, tls: TlsSecurity | undefined): Promise<TestNode> {
  const node = await new TestNode(nodeId, { tls, clients }).start();
  closing.push(() => node.transport.close());
  return node;
}

type Treatment = (socket: Socket, first: Buffer, nth: number) => void;

/** A proxy at `localhost` that decides about each connection at its first bytes. */
async function proxy(treat: Treatment) {
  const firsts: Buffer[] = [];
  const server = createServer((socket) => {
    closing.push(() => socket.destroy());
    socket.on('error', ignore).once('data', (first: Buffer) => treat(socket, first, firsts.push(first)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  closing.push(() => server.close());
  const bound = server.address();
  return { endpoint: `localhost:${typeof bound === 'object' ? bound?.port : 0}`, firsts };
}

const passTo =
  ({ port }: TestNode): Treatment =>
  (socket, first) => {
    const far = connect(port, '127.0.0.1').on('error', ignore);
    far.write(first);
    socket.pipe(far).pipe(socket);
  };

/** Resolves to 'opened', or to the reason why the stream has not opened. */
const dial = (endpoint: string, options: Partial<ConnectOptions> = {}): Promise<unknown> =>
  new Promise((resolve) => {
    const channel = connectClient({
      endpoint,
      hello: { clusterId: undefined, label: 'client', requireLeader: true, levels: knownLevels },
      handlers: { receive: ignore, drained: ignore, closed: resolve },
      opened: () => resolve('opened'),
      clock: systemClock,
      insecure: false,
      tls: tlsOfB,
      dialTimeoutMs: 30_000,
      ...options,
    });
    closing.push(() => channel.close());
  });

const isTls = (first: Buffer): boolean => first[0] === 0x16;

describe('a TLS handshake', () => {
  describe.each<[string, Treatment]>([
    ['is reset', (socket) => socket.resetAndDestroy()],
    ['is ended', (socket) => socket.end()],
    ['gets no answer', ignore],
  ])('that %s', (how, treat) => {
    it.each([false, true])('is no refusal, and leads to no plaintext with insecure: %s', async (insecure) => {
      const { endpoint, firsts } = await proxy(treat);

      const outcome = await dial(endpoint, { insecure, dialTimeoutMs: how === 'gets no answer' ? 200 : 30_000 });

      expect(outcome).toMatchObject({ refused: undefined });
      expect(firsts.filter((first) => !isTls(first))).toEqual([]);
    });
  });

  it('that is reset shows as a peer that is down, not as one that is refused', async () => {
    const { endpoint } = await proxy((socket) => socket.resetAndDestroy());
    const b = await start('b', tlsOfB);

    b.transport.setPeers([{ nodeId: 'a', address: endpoint }]);
    await b.until(() => b.downs.length + b.refusals.length > 0);

    expect(b.refusals).toEqual([]);
  });

  it('that a node answers without TLS is a refusal, or leads to plaintext with insecure', async () => {
    const { address } = await start('a', undefined);

    expect(await dial(address)).toMatchObject({
      refused: { code: 'UNAUTHENTICATED', text: expect.stringContaining('answers without TLS') },
    });
    expect(await dial(address, { insecure: true })).toBe('opened');
  });
});

describe('each TLS connection names the host that was dialled', () => {
  it('from a client, which makes one', async () => {
    const { endpoint, firsts } = await proxy(passTo(await start('a', tlsOfA)));

    expect(await dial(endpoint)).toBe('opened');

    expect(firsts.map((first) => first.includes('localhost'))).toEqual([true]);
  });

  it('from a peer, also that for log entries', async () => {
    const { endpoint, firsts } = await proxy(passTo(await start('a', tlsOfA)));
    const b = await start('b', tlsOfB);

    b.transport.setPeers([{ nodeId: 'a', address: endpoint }]);
    await b.until(() => b.ups.length > 0);

    expect(firsts.length).toBeGreaterThanOrEqual(3);
    expect(firsts.filter((first) => !first.includes('localhost'))).toEqual([]);
  });
});

describe('a client', () => {
  it('gets its time limit anew after the TCP connect and after the TLS handshake', async () => {
    const { port } = await start('a', tlsOfA);
    const steps: unknown[] = [];

    await dial(`localhost:${port}`, { progressed: () => void steps.push(true) });

    expect(steps).toHaveLength(2);
  });

  it('sends nothing to a node whose certificate is for another host, and closes the connection', async () => {
    const { directory } = authority.issue('other', { names: ['DNS:other.test'] });
    const received: Buffer[] = [];
    const server = createTlsServer(new CertificateStore(sourcesIn(directory), { kind: 'client' }).current.options);
    const closed = new Promise((resolve) => {
      server.on('secureConnection', (socket) => {
        socket.on('data', (bytes: Buffer) => received.push(bytes));
        socket.on('error', ignore).on('close', resolve);
      });
    });
    const [port = 0] = await freePorts(1);
    await once(server.listen(port, '127.0.0.1'), 'listening');
    closing.push(() => server.close());

    const outcome = await dial(`127.0.0.1:${port}`, { token: 'secret' });
    await closed;

    expect(outcome).toMatchObject({
      refused: { code: 'UNAUTHENTICATED', text: expect.stringContaining('is not for 127.0.0.1') },
    });
    expect(received).toEqual([]);
  });

  it.each([
    ['without', undefined, 'no answer'],
    ['with', tlsOfB, 'no TLS handshake'],
  ])('%s TLS closes a connection that a balancer has passed to a node that hangs', async (_, tls, text) => {
    const hung = new Waitable();
    let passed: Socket | undefined;
    const { endpoint } = await proxy((socket) => {
      passed = socket;
      hung.happened();
    });
    const clock = new VirtualClock();
    const outcome = dial(endpoint.replace('localhost', '127.0.0.1'), { clock, tls });
    const closed = once(await hung.until(() => passed), 'close');

    clock.pass(60_000);

    expect(await outcome).toMatchObject({ text: expect.stringContaining(text) });
    await closed;
  });
});

describe('a lone client behind a balancer that takes two nodes in turn', () => {
  const { directory: files } = authority.issue('a', { names: ['URI:holdfast:node:a', 'IP:127.0.0.1'] });

  it.each([
    ['without', undefined],
    ['with', files],
  ])('reaches the one that serves %s TLS', async (_, tls) => {
    using directory = temporaryDirectory();
    const [port = 0] = await freePorts(1);
    const options = { ...quick, dataDir: directory.path, nodeId: 'a', listen: `127.0.0.1:${port}`, tls };
    await using node = await Holdfast.open(options);
    const refusing: ClientAcceptor = { accept: () => ({ code: 'NOT_READY', text: 'it knows no leader' }) };
    const cutOff = await new TestNode('b', { tls: tls === undefined ? undefined : tlsOfB, clients: refusing }).start();
    closing.push(() => cutOff.transport.close());
    const balancer = await TcpProxy.to([cutOff.port, port]);
    closing.push(() => balancer.close());

    await using client = await Holdfast.connect({ endpoints: [balancer.address], tls });

    expect(await node.verify(await client.acquireLock('job'))).toBe(true);
  });
});
