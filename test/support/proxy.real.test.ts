import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ProxyNetwork } from '../chaos/proxy-network.ts';
import { Links } from './links.ts';
import { TcpProxy } from './proxy.ts';
import { until } from './waiting.ts';

/** A server that keeps all received data. */
class Far {
  readonly #server: Server;
  readonly sockets: Socket[] = [];
  heard = '';

  constructor() {
    this.#server = createServer((socket) => {
      this.sockets.push(socket);
      socket.on('error', () => undefined);
      socket.on('data', (bytes) => {
        this.heard += bytes.toString();
      });
    });
  }

  async listen(): Promise<number> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    const address = this.#server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
    this.#server.close();
  }
}

/** A client connection that keeps all received data and its error. */
class Near {
  readonly socket: Socket;
  heard = '';
  error: string | undefined;

  constructor(port: number) {
    this.socket = connect(port, '127.0.0.1');
    this.socket.on('data', (bytes) => {
      this.heard += bytes.toString();
    });
    this.socket.on('error', (error) => {
      this.error = 'code' in error ? String(error.code) : error.message;
    });
  }
}

let far: Far;
let proxy: TcpProxy;
let dialled: Near[] = [];
beforeEach(async () => {
  far = new Far();
  proxy = await TcpProxy.to(await far.listen());
});
afterEach(async () => {
  for (const { socket } of dialled) socket.destroy();
  dialled = [];
  far.close();
  await proxy.close();
});

const dial = (): Near => {
  const near = new Near(proxy.port);
  dialled.push(near);
  return near;
};

/** A connection that has sent data in both directions. */
async function establishedConnection(): Promise<{ readonly near: Near; readonly back: Socket }> {
  const near = dial();
  near.socket.write('1');
  await until('the first byte', () => far.heard === '1');
  const [back] = far.sockets;
  if (back === undefined) throw new Error('nobody is there');
  back.write('a');
  await until('the first answer', () => near.heard === 'a');
  return { near, back };
}

describe('a proxy', () => {
  it('forwards data and connection close in both directions', async () => {
    const { near, back } = await establishedConnection();

    near.socket.end();
    await once(back, 'close');

    expect(near.error).toBeUndefined();
    expect(proxy.affected).toBe(0);
  });

  it('that stalls one direction lets the other through, and delivers late', async () => {
    const { near, back } = await establishedConnection();

    proxy.hold('up');
    near.socket.write('2');
    back.write('b');
    await until('the answer', () => near.heard === 'ab');
    await until('the harm', () => proxy.affected === 1);
    expect(far.heard).toBe('1');
    proxy.resume();

    await until('the late byte', () => far.heard === '12');
  });

  it('that stalls replies delivers them in order once healed', async () => {
    const { near, back } = await establishedConnection();

    proxy.hold('down');
    back.write('b');
    back.write('c');
    near.socket.write('2');
    await until('the question', () => far.heard === '12');
    await until('the harm', () => proxy.affected === 2);
    expect(near.heard).toBe('a');
    proxy.heal();

    await until('the late answers', () => near.heard === 'abc');
  });

  it('that stalls does not forward a connection close until it is healed', async () => {
    const { near, back } = await establishedConnection();

    proxy.hold('up');
    near.socket.destroy();
    await until('its end', () => near.socket.closed);
    back.write('b');
    expect(back.destroyed).toBe(false);
    proxy.heal();

    await once(back, 'close');
  });

  it('delays traffic', async () => {
    const { near } = await establishedConnection();

    proxy.delay(100);
    const startedAt = performance.now();
    near.socket.write('2');
    await until('the byte', () => far.heard === '12');

    expect(performance.now() - startedAt).toBeGreaterThanOrEqual(95);
    expect(proxy.affected).toBe(1);
  });

  it('that resets breaks existing connections and lets new ones through', async () => {
    const { near } = await establishedConnection();

    proxy.reset();
    await until('its end', () => near.socket.closed);
    dial().socket.write('2');

    await until('the new connection', () => far.heard === '12');
    expect(near.error).toBe('ECONNRESET');
  });

  it('that refuses breaks new connections, too, until it is healed', async () => {
    await establishedConnection();

    proxy.refuse();
    const refused = dial();
    await until('its end', () => refused.socket.closed);
    expect(far.sockets).toHaveLength(1);
    proxy.heal();
    dial().socket.write('2');

    await until('the new connection', () => far.heard === '12');
    expect(proxy.affected).toBe(2);
  });

  it('that stalls also stalls connections that are made later', async () => {
    proxy.hold();
    dial().socket.write('1');
    await until('the harm', () => proxy.affected === 1);
    expect(far.heard).toBe('');
    proxy.heal();

    await until('the late byte', () => far.heard === '1');
  });

  it('can stall one connection, and let another through', async () => {
    const { near } = await establishedConnection();

    proxy.connections[0]?.hold();
    near.socket.write('2');
    await until('the harm', () => proxy.affected === 1);
    dial().socket.write('3');

    await until('the byte of the other', () => far.heard === '13');
    expect(proxy.made).toEqual({ all: 2, used: 2 });
  });

  it('with a large buffer takes more from a sender than it otherwise would, and counts it', async () => {
    proxy.limit(10_000, 4_000_000);

    dial().socket.write(Buffer.alloc(3_000_000));

    await until('a full buffer', () => proxy.underwayBytesMax > 2_500_000);
  });

  it('to several ports passes connections to them in turn', async () => {
    const other = new Far();
    onTestFinished(() => other.close());
    await using balancer = await TcpProxy.to([proxy.port, await other.listen()]);

    for (const text of ['1', '2', '3']) {
      const near = new Near(balancer.port);
      dialled.push(near);
      near.socket.write(text);
      await until('the byte', () => (far.heard + other.heard).includes(text));
    }

    expect([far.heard, other.heard]).toEqual(['13', '2']);
  });

  it('breaks the connection when nothing listens at the target', async () => {
    far.close();

    const near = dial();
    await until('its end', () => near.socket.closed);

    expect(near.error).toBe('ECONNRESET');
  });
});

describe('a network of proxies', () => {
  it('with a one-way cut stalls only the data in that direction', async () => {
    const other = new Far();
    const port = await other.listen();
    await using links = await Links.between([{ id: 'b', address: `127.0.0.1:${port}`, port }], { clients: ['a', 'c'] });
    const network = new ProxyNetwork(links);
    const nears = ['a', 'c'].map((from) => new Near(network.accessOf(from).proxyPorts[`127.0.0.1:${port}`] ?? 0));
    dialled.push(...nears);

    await network.cut('a', ['b']);
    for (const [at, { socket }] of nears.entries()) socket.write(`${at}`);

    await until('the byte of c', () => other.heard === '1');
    await until('the harm', async () => (await network.affected()) === 1);
    await network.heal();
    await until('the byte of a', () => other.heard === '10');
    other.close();
  });
});
