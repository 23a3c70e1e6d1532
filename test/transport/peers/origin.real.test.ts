import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { CertificateStore, sourcesIn, type TlsSecurity } from '../../../src/transport/index.ts';
import { Authority } from '../../support/authority.ts';
import { portOf } from '../../support/ports.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { until } from '../../support/waiting.ts';
import { needsLinux } from '../../systems.ts';
import { formerHost, NameServer } from '../name-server.ts';
import { heartbeat, linked, TestNode, type TestNodeOptions } from '../node.ts';
import { RawPeer } from '../raw-stream.ts';

const authority = new Authority();
const open: { close(): unknown }[] = [];
let names: NameServer;

beforeEach(() => {
  names = new NameServer({ 'b.test': formerHost });
  open.push(names);
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});
afterAll(() => authority.remove());

const start = async (nodeId: string, options?: TestNodeOptions): Promise<TestNode> => {
  const node = new TestNode(nodeId, options);
  open.push(node.transport);
  return node.start();
};

function tlsFor(name: string): TlsSecurity {
  const { directory } = authority.issue(name.replace(/\W/g, '-'), { names: [name] });
  const store = new CertificateStore(sourcesIn(directory), { kind: 'node', refusal: () => undefined });
  return { certificates: () => store.current };
}

/** Lets `b` connect to `a`, which knows it at `address`. */
async function call(a: TestNode, b: TestNode, address: string, others: readonly TestNode[] = []): Promise<void> {
  a.transport.setPeers([{ nodeId: 'b', address }, ...others]);
  b.transport.setPeers([a]);
  await b.until(() => b.ups.length > 0);
}

/** Waits for further attempts of `a`. Each would begin a search at the origin of `b`. */
async function attemptsFail(a: TestNode): Promise<void> {
  const before = a.downs.length;
  await a.until(() => a.downs.length >= before + 3);
}

const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));

describe('a peer that has connected is reached at its origin', () => {
  it.each([
    ['leads to its former address', 'b.test'],
    ['is not known yet', 'new.test'],
  ])('while its name %s', async (_, name) => {
    const [a, b] = [await start('a'), await start('b')];

    await call(a, b, `${name}:${b.port}`);
    await a.until(() => a.ups.length > 0);
    a.transport.send(b.member, [heartbeat(a, b, 1)]);

    await b.until(() => b.received.length > 0);
    expect([...a.warnings, ...b.warnings]).toEqual([]);
  });

  it('while its name leads to another node', async () => {
    needsLinux('a second loopback address');
    const [a, b] = [await start('a'), await start('b')];
    await start('c', { host: formerHost, port: b.port });

    await call(a, b, `b.test:${b.port}`);

    expect(await a.until(() => a.ups[0])).toMatchObject({ member: b.member });
  });

  it.runIf(hasIpv6)('over IPv6', async () => {
    const [a, b] = [await start('a', { host: '[::1]' }), await start('b', { host: '[::1]' })];

    await call(a, b, `b.test:${b.port}`);

    expect(await a.until(() => a.ups[0])).toMatchObject({ member: b.member });
  });

  it('with a certificate for its name', async () => {
    const [a, b] = [await start('a', { tls: tlsFor('IP:127.0.0.1') }), await start('b', { tls: tlsFor('DNS:b.test') })];

    await call(a, b, `b.test:${b.port}`);

    expect(await a.until(() => a.ups[0])).toMatchObject({ member: b.member });
    expect([...a.warnings, ...b.warnings]).toEqual([]);
  });

  it('and by its name again after a restart', async () => {
    const [a, b] = [await start('a'), await start('b')];
    await call(a, b, `b.test:${b.port}`);
    await a.until(() => a.ups.length > 0);

    await b.transport.close();
    names.records.set('b.test', '127.0.0.1');
    await start('b', { port: b.port });

    await a.until(() => a.ups.length > 1);
  });
});

it('a peer that has connected is reached although each connection waits there for five times the first limit', async () => {
  const [a, b] = [await start('a', { timing: { helloMs: 200 } }), await start('b')];
  const queue = await TcpProxy.to(b.port, (connection) => {
    connection.change({ isHeld: true });
    setTimeout(() => connection.heal(), 1_000);
  });
  open.push(queue);

  await call(a, b, queue.address);

  expect(await a.until(() => a.ups[0])).toMatchObject({ member: b.member });
});

describe('the origin of a peer is not used', () => {
  it('if the certificate there is for that IP address, and not for the name', async () => {
    const tls = tlsFor('IP:127.0.0.1');
    const [a, b] = [await start('a', { tls }), await start('b', { tls: tlsFor('DNS:b.test') })];
    const twin = await start('b', { tls });

    await call(a, b, `b.test:${twin.port}`);
    await attemptsFail(a);

    expect([...a.ups, ...a.refusals, ...a.warnings, ...twin.warnings]).toEqual([]);
  });

  it('if the peer advertises an IP address', async () => {
    const [a, b] = [await start('a'), await start('b')];

    await call(a, b, `${formerHost}:${b.port}`);
    await attemptsFail(a);

    expect(a.ups).toEqual([]);
  });

  it('if this node has refused the peer', async () => {
    const a = await start('a', { judge: (hello) => ({ code: 'UNKNOWN_MEMBER', text: hello.nodeId }) });
    const b = await start('b');
    const proxy = await TcpProxy.to(b.port);
    open.push(proxy);

    a.transport.setPeers([{ nodeId: 'b', address: `b.test:${proxy.port}` }]);
    b.transport.setPeers([a]);
    await b.until(() => b.refusals.length > 0);
    await attemptsFail(a);

    expect(proxy.made.all).toBe(0);
  });
});

describe('behind NAT or a proxy, nobody notices that the origin of a peer leads', () => {
  it('to this node itself', async () => {
    const [a, b] = [await start('a'), await start('b')];
    const judged = new Set<string>();
    a.judging = ({ nodeId }) => void judged.add(nodeId);

    await call(a, b, `b.test:${a.port}`);
    await attemptsFail(a);

    expect([...judged]).toEqual(['b']);
    expect([...a.ups, ...a.refusals, ...a.warnings]).toEqual([]);
  });

  it('to another member, whose link stays up', async () => {
    const [a, b, c] = [await start('a'), await start('b'), await start('c')];
    await linked(a, c);

    await call(a, b, `b.test:${c.port}`, [c]);
    await attemptsFail(a);

    expect(a.ups).toMatchObject([{ member: c.member }]);
    expect(a.downs.filter(({ nodeId }) => nodeId === 'c')).toEqual([]);
    expect([...a.refusals, ...c.refusals, ...a.warnings, ...c.warnings]).toEqual([]);
  });

  it('to another process of that node, which is asked only once', async () => {
    const [a, b, twin] = [await start('a'), await start('b'), await start('b', { hello: { boot: 'b2' } })];
    const proxy = await TcpProxy.to(twin.port);
    open.push(proxy);

    await call(a, b, `b.test:${proxy.port}`);
    await until('a call of the twin', () => proxy.made.used > 0);
    await attemptsFail(a);

    expect(proxy.made.used).toBe(1);
    expect([...a.ups, ...a.refusals, ...a.warnings, ...twin.warnings]).toEqual([]);
  });

  it('to a node of an earlier release', async () => {
    const [a, b] = [await start('a'), await start('b')];
    const earlier = new RawPeer({ ...b.hello(), nodeId: 'c' }, []);
    open.push(earlier);

    await call(a, b, `b.test:${portOf(await earlier.start())}`);
    await attemptsFail(a);

    expect([...a.ups, ...a.refusals, ...a.warnings]).toEqual([]);
  });

  it('to a port that hangs: the name is tried meanwhile', async () => {
    const [a, b] = [await start('a', { timing: { helloMs: 600_000 } }), await start('b')];
    const hanging = createServer((socket) => open.push({ close: () => socket.destroy() })).listen(0, '127.0.0.1');
    open.push(hanging);
    await once(hanging, 'listening');
    const asked = once(hanging, 'connection');

    await call(a, b, `b.test:${(hanging.address() as AddressInfo).port}`);
    await asked;
    await attemptsFail(a);

    expect([...a.ups, ...a.refusals, ...a.warnings]).toEqual([]);
  });
});
