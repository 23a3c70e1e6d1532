import { describe, expect, it } from 'vitest';
import { isLoopback, systemClock } from '../../../src/platform/index.ts';
import type { TransportErrorCode } from '../../../src/transport/errors.ts';
import { GrpcTransport, TransportError } from '../../../src/transport/index.ts';
import { runToEnd } from '../../support/subprocess.ts';
import { needsPosix } from '../../systems.ts';
import { heartbeat, linked, TestNode } from '../node.ts';

const transport = (listen: string | undefined, insecure = false): GrpcTransport =>
  new GrpcTransport({ listen, selfNodeId: 'a', handlers: new TestNode('a'), clock: systemClock, insecure });

const codeOf = async (listening: Promise<unknown>): Promise<TransportErrorCode | undefined> => {
  try {
    await listening;
    return undefined;
  } catch (error) {
    return error instanceof TransportError ? error.code : undefined;
  }
};

describe('listening', () => {
  it.each([
    ['somewhere', 'INVALID_ADDRESS'],
    ['127.0.0.1:70000', 'INVALID_ADDRESS'],
    ['0.0.0.0:0', 'INSECURE'],
    ['[::]:0', 'INSECURE'],
    ['example.org:0', 'INSECURE'],
    ['203.0.113.7:0', 'INSECURE'],
  ] as const)('on %s is refused as %s', async (listen, code) => {
    const subject = transport(listen);

    expect(await codeOf(subject.listen())).toBe(code);
    await subject.close();
  });

  it.each(['127.0.0.1:0', 'localhost:0'])('on %s needs no permission', async (listen) => {
    const subject = transport(listen);

    expect((await subject.listen()).port).toBeGreaterThan(0);
    await subject.close();
  });

  it('on a non-loopback address works when plaintext is allowed', async () => {
    const subject = transport('0.0.0.0:0', true);

    expect((await subject.listen()).port).toBeGreaterThan(0);
    await subject.close();
  });

  it('reports a port in use, and an address that is not local', async () => {
    const first = transport('127.0.0.1:0');
    const { port } = await first.listen();
    const [second, third] = [transport(`127.0.0.1:${port}`), transport('203.0.113.7:0', true)];

    await expect(second.listen()).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: `cannot listen on 127.0.0.1:${port}: something is already listening there`,
    });
    expect(await codeOf(third.listen())).toBe('LISTEN_FAILED');
    await Promise.all([first, second, third].map((one) => one.close()));
  });

  it('fails after a close', async () => {
    const subject = transport('127.0.0.1:0');
    await subject.close();

    expect(await codeOf(subject.listen())).toBe('CLOSED');
  });

  it.each(['127.0.0.1', 'localhost'])('on %s leaves the port free when a close overtakes it', async (host) => {
    const first = transport(`${host}:0`);
    const { port } = await first.listen();
    await first.close();
    const subject = transport(`${host}:${port}`);

    const listening = codeOf(subject.listen());
    await subject.close();
    const code = await listening;
    const next = transport(`${host}:${port}`);

    expect(code).toBe('CLOSED');
    expect((await next.listen()).port).toBe(port);
    await next.close();
  });
});

describe('a peer on a non-loopback address', () => {
  it('is not dialled in plaintext without permission', async () => {
    needsPosix('a connection to 0.0.0.0');
    const [node, peer] = [new TestNode('a'), await new TestNode('b').start()];

    // Only an address that answers is checked. This one leads to this machine, but does not count as loopback.
    node.transport.setPeers([{ nodeId: 'b', address: peer.address.replace('127.0.0.1', '0.0.0.0') }]);
    const { refused } = await node.until(() => node.refusals[0]);
    await Promise.all([node.transport.close(), peer.transport.close()]);

    expect(refused).toMatchObject({ code: 'UNAUTHENTICATED', text: expect.stringContaining('not a loopback address') });
  });
});

describe('an address', () => {
  it('is loopback only if nothing sent there leaves the machine', () => {
    const loopback = ['127.0.0.1', '127.8.8.8', '::1', 'localhost', 'LOCALHOST', '::ffff:127.0.0.1'];
    const beyond = [
      '0.0.0.0',
      '::',
      '10.0.0.1',
      '128.0.0.1',
      'localhost.example.org',
      '127.0.0.1.example.org',
      'node1',
    ];

    expect([...loopback, ...beyond].filter(isLoopback)).toEqual(loopback);
  });
});

describe('closing', () => {
  it('flushes what was sent before', async () => {
    const [a, b] = [await new TestNode('a').start(), await new TestNode('b').start()];
    await linked(a, b);

    a.transport.send(b.member, [heartbeat(a, b, 1)]);
    await a.transport.close();
    await b.until(() => b.received.length > 0);
    await b.transport.close();

    expect(b.messages('heartbeat')).toHaveLength(1);
  });

  it('frees the port, ends within its grace period whatever peers do, and can be called twice', async () => {
    const [a, b] = [await new TestNode('a').start(), await new TestNode('b').start()];
    await linked(a, b);

    await Promise.all([a.transport.close(), a.transport.close()]);
    const next = await new TestNode('a', { port: a.port }).start();
    await Promise.all([next.transport.close(), b.transport.close()]);

    expect(next.port).toBe(a.port);
  });

  it('makes later sends do nothing, without throwing', async () => {
    const [a, b] = [await new TestNode('a').start(), await new TestNode('b').start()];
    await linked(a, b);
    await a.transport.close();

    a.transport.send(b.member, [heartbeat(a, b, 1)]);
    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await b.transport.close();

    expect(b.received).toEqual([]);
  });

  it('leaves nothing that keeps the process alive', async () => {
    const { code, stdout, stderr } = await runToEnd(['--input-type=module', '--eval', program]);

    expect({ code, stdout }, stderr).toEqual({ code: 0, stdout: 'closed\n' });
  });
});

/** Links two nodes and a client, keeps a third peer that is never there, closes all and is done. Runs what was built. */
const program = `
  const { connectClient, GrpcTransport } = await import(${JSON.stringify(built('transport'))});
  const { systemClock: clock } = await import(${JSON.stringify(built('platform'))});
  const steps = [];
  const next = () => new Promise((resolve) => steps.push(resolve));
  const happened = () => steps.shift()?.();
  const client = { receive() {}, drained() {}, closed() {} };
  const open = async (nodeId) => {
    const hello = { clusterId: 'c', nodeId, incarnation: 'i', run: 1, boot: 'b', configIndex: 0, membersHash: '', address: '', genesis: [] };
    const handlers = { hello: () => hello, judge() {}, receive() {}, inquiry() {}, linkUp: happened, linkDown() {}, refused() {} };
    const clients = { accept: () => ({ hello: { clusterId: 'c', nodeId }, handlers: client }) };
    const transport = new GrpcTransport({ listen: '127.0.0.1:0', selfNodeId: nodeId, handlers, clients, clock, insecure: false });
    return { transport, address: '127.0.0.1:' + (await transport.listen()).port };
  };
  const [a, b] = [await open('a'), await open('b')];
  const peers = [{ nodeId: 'a', address: a.address }, { nodeId: 'b', address: b.address }, { nodeId: 'c', address: '127.0.0.1:1' }];
  const [first, second] = [next(), next()];
  a.transport.setPeers(peers);
  b.transport.setPeers(peers);
  await Promise.all([first, second]);
  const opened = next();
  connectClient({ endpoint: a.address, hello: { clusterId: undefined, label: '', requireLeader: true }, handlers: client, clock, insecure: false, opened: happened });
  await opened;
  await Promise.all([a.transport.close(), b.transport.close()]);
  console.log('closed');
`;

function built(floor: string): string {
  return new URL(`../../../dist/unbundled/src/${floor}/index.js`, import.meta.url).href;
}
