import dns from 'node:dns';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import { DnsCache } from '../../../src/transport/dial/dns-cache.ts';
import { type ProbeOutcome, probe } from '../../../src/transport/dial/probe.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { within } from '../../support/waiting.ts';
import { linked, TestNode } from '../node.ts';

const closing: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const listening = async (host: string): Promise<number> => {
  const server: Server = createServer((socket) => socket.on('error', () => undefined)).listen(0, host);
  closing.push(() => server.close());
  await once(server, 'listening');
  const bound = server.address();
  return bound !== null && typeof bound === 'object' ? bound.port : 0;
};

/** A process at 127.0.0.2 that is stopped, with a full queue: a connect gets no reply, as from a dead host. */
const deadAt = async (port: number): Promise<void> => {
  const program = `require('node:net').createServer().listen({ port: ${port}, host: '127.0.0.2', backlog: 1 }, () => {
    console.log('up'); process.kill(process.pid, 'SIGSTOP'); });`;
  const child = new Subprocess(['-e', program]);
  closing.push(() => child.kill());
  await child.nextLine();
  // Those that the kernel still takes fill the queue; the first that waits shows that it is full.
  for (let isFull = false; !isFull;) {
    const socket: Socket = connect(port, '127.0.0.2').on('error', () => undefined);
    closing.push(() => socket.destroy());
    isFull = await new Promise((resolve) => {
      const timer = setTimeout(() => resolve(true), 200);
      socket.once('connect', () => {
        clearTimeout(timer);
        resolve(false);
      });
    });
  }
};

const probed = (port: number, hosts: readonly string[], lookupMs = 0, limitMs = 400): Promise<ProbeOutcome> => {
  const dnsCache = new DnsCache((_name, done) => void setTimeout(() => done({ ok: true, hosts }), lookupMs));
  const options = { clock: systemClock, limitMs, dnsCache };
  return new Promise((resolve) => void probe({ host: 'node.test', port }, options, resolve));
};

describe('a probe', () => {
  it('reaches a host whose name lookup takes longer than the connect timeout', async () => {
    const port = await listening('127.0.0.1');

    expect(await probed(port, ['127.0.0.1'], 450)).toEqual({ kind: 'reached', address: { host: '127.0.0.1', port } });
  });

  it.runIf(process.platform === 'linux')('reaches a host whose first address does not answer', async () => {
    const port = await listening('127.0.0.1');
    await deadAt(port);

    const alone = await probed(port, ['127.0.0.2']);
    // The next address is tried long before the first has had all its time. The kernel gives it two minutes.
    const both = await within(60_000, probed(port, ['127.0.0.2', '127.0.0.1'], 0, 600_000));

    expect(alone).toEqual({ kind: 'unreachable', text: 'no answer from 127.0.0.2 in 400 ms', cause: 'timeout' });
    expect(both).toEqual({ kind: 'reached', address: { host: '127.0.0.1', port } });
  });

  it.runIf(process.platform === 'linux')('begins with another address of the name at each attempt', async () => {
    const port = await listening('127.0.0.1');
    const second = createServer((socket) => socket.on('error', () => undefined)).listen(port, '127.0.0.2');
    closing.push(() => second.close());
    await once(second, 'listening');
    const dnsCache = new DnsCache(
      (_name, done) => void setImmediate(done, { ok: true, hosts: ['127.0.0.1', '127.0.0.2'] }),
    );
    // Its timers never fire, so the second address of an attempt is never tried.
    const clock = new VirtualClock();
    const reachedAt = (attempt: number): Promise<ProbeOutcome> =>
      new Promise(
        (done) => void probe({ host: `${attempt}.test`, port }, { clock, limitMs: 400, dnsCache, attempt }, done),
      );

    const outcomes = [await reachedAt(0), await reachedAt(1), await reachedAt(2)];

    expect(outcomes).toMatchObject(['127.0.0.1', '127.0.0.2', '127.0.0.1'].map((host) => ({ address: { host } })));
  });

  it('counts as refused only if all addresses refuse', async () => {
    const port = await listening('127.0.0.1');

    expect(await probed(port, ['::1', '127.0.0.1'])).toMatchObject({ kind: 'reached' });
    expect(await probed(1, ['127.0.0.1', '127.0.0.1'])).toEqual({ kind: 'refused' });
  });
});

describe('nodes that know each other by name', () => {
  it('find each other through a name server that takes 450 ms', async () => {
    const nodes = await Promise.all(['a', 'b', 'c'].map((id) => new TestNode(id).start()));
    closing.push(() => Promise.all(nodes.map(({ transport }) => transport.close())));
    const system = dns.lookup;
    const slow = (_name: string, _options: object, done: (error: null, found: readonly object[]) => void): void =>
      void setTimeout(() => done(null, [{ address: '127.0.0.1', family: 4 }]), 450);
    Object.assign(dns, { lookup: slow });
    closing.push(() => Object.assign(dns, { lookup: system }));

    for (const node of nodes) {
      node.transport.setPeers(nodes.map(({ nodeId, port }) => ({ nodeId, address: `${nodeId}.test:${port}` })));
    }

    for (const node of nodes) await node.until(() => node.ups.length === 2);
  });

  it('are linked through an address with a zone', async () => {
    const [a, b] = await Promise.all(['a', 'b'].map((id) => new TestNode(id, { host: '[::1%lo]' }).start()));
    if (a === undefined || b === undefined) return;
    closing.push(() => Promise.all([a.transport.close(), b.transport.close()]));

    await linked(a, b);

    expect(a.ups).toHaveLength(1);
  });
});
