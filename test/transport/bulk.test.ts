import { afterEach, describe, expect, it } from 'vitest';
import { encodeValue } from '../../src/transport/codec.ts';
import { encodeFrames } from '../../src/transport/frame-codec.ts';
import { BulkStranger } from './bulk-stranger.ts';
import { append, linked, TestNode, type TestNodeOptions } from './node.ts';
import { TcpProxy } from './proxy.ts';
import { helloTuple, peerPath, Stranger } from './stranger.ts';

const open: { close(): unknown }[] = [];
const opened = <T extends { close(): unknown }>(one: T): T => {
  open.push(one);
  return one;
};
const start = async (nodeId: string, options?: TestNodeOptions): Promise<TestNode> => {
  const node = new TestNode(nodeId, options);
  opened(node.transport);
  return node.start();
};

afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});

const appendOf = (from: TestNode, to: TestNode, bytes = 10): Buffer =>
  encodeFrames([append(from, to, 1, bytes)], 10_000_000).frames[0]?.bytes ?? Buffer.alloc(0);

/** A bulk connection of the node `c`, which has a control stream to `node`. */
async function accepted(node: TestNode, c: TestNode): Promise<BulkStranger> {
  const control = opened(new Stranger(node.address, peerPath('Control'))).say(helloTuple(c.hello()));
  await control.until(() => control.answers.length > 0);
  const bulk = opened(new BulkStranger(node)).introduce(c.hello());
  await bulk.until(() => bulk.frames.some(({ kind }) => kind === 'greeting'));
  return bulk;
}

const claimOf = (bytes: number, kind: number): Buffer => {
  const header = Buffer.alloc(5, kind);
  header.writeUInt32BE(bytes, 0);
  return header;
};

describe('a bulk connection', () => {
  it.each([
    ['noise', Buffer.from([0, ...Buffer.from('noise')])],
    ['a claim of 16 MB', claimOf(16_000_000, 4)],
    ['a frame of an unknown kind', claimOf(0, 200)],
    ['a log entry', Buffer.concat([claimOf(1, 5), Buffer.from([0xc0])])],
  ])('that begins with %s is closed at once, with one log line', { timeout: 8_000 }, async (_, bytes) => {
    const [a, b] = [await start('a'), await start('b')];
    await linked(a, b);

    await opened(new BulkStranger(a)).sayBytes(bytes).ended();
    await a.until(() => a.warnings.length > 0);

    expect(a.warnings).toMatchObject([{ kind: 'stranger', peer: '127.0.0.1' }]);
    expect([a.downs, b.downs, a.received]).toEqual([[], [], []]);
  });

  it('that says nothing after its first byte is closed in time', async () => {
    const a = await start('a', { timing: { hello: 200 } });

    await opened(new BulkStranger(a)).sayBytes(Buffer.alloc(1)).ended();
    await a.until(() => a.warnings.length > 0);

    expect(a.warnings).toMatchObject([{ kind: 'stranger' }]);
  });

  it.each([
    ['of a node without a control stream', {}],
    ['of another process than the control stream', { boot: 'b2' }],
    ['of another run than the control stream', { run: 2 }],
  ])('%s is refused', async (_, change) => {
    const a = await start('a');
    const c = new TestNode('c');
    if (Object.keys(change).length > 0) await accepted(a, c);

    const bulk = opened(new BulkStranger(a)).introduce({ ...c.hello(), ...change });
    await bulk.ended();

    expect(bulk.frames[0]?.body).toEqual(
      encodeValue(['refused', 'NOT_READY', 'this process of c has no control stream to this node']),
    );
  });

  it('is judged like any other stream', async () => {
    const a = await start('a', { judge: () => ({ code: 'UNKNOWN_MEMBER', text: 'who is that?' }) });
    const c = new TestNode('c');

    const bulk = opened(new BulkStranger(a)).introduce(c.hello());
    await bulk.ended();

    expect(bulk.frames.map(({ kind }) => kind)).toEqual(['greeting']);
    expect(a.received).toEqual([]);
  });

  it('carries messages only in the name of its peer', async () => {
    const a = await start('a');
    const [c, d] = [new TestNode('c'), new TestNode('d')];
    const bulk = await accepted(a, c);

    bulk.say('append', appendOf(d, a)).say('append', appendOf(c, d)).say('append', appendOf(c, a));
    await a.until(() => a.received.length > 0);

    expect(a.received).toMatchObject([{ from: c.member, packet: append(c, a, 1, 10) }]);
    expect(a.warnings).toMatchObject([{ kind: 'misaddressed', peer: c.member }]);
  });

  it.each([
    ['a message that is none', 'append', Uint8Array.from([0xc1])],
    ['a heartbeat', 'append', encodeValue([[6, 'c@c', 'a@a', 3, 7, 9]])],
    ['a second introduction', 'greeting', encodeValue(['hello'])],
    ['a malformed confirmation', 'arrived', new Uint8Array(3)],
  ] as const)('that carries %s is closed, and the control stream goes on', async (_, kind, body) => {
    const a = await start('a');
    const c = new TestNode('c');
    const control = opened(new Stranger(a.address, peerPath('Control'))).say(helloTuple(c.hello()));
    const bulk = await accepted(a, c);

    await bulk.say(kind, body).ended();
    control.say([[6, c.member, a.member, 3, 7, 9]]);

    expect(a.warnings).toMatchObject([{ kind: 'bad-input', peer: c.member }]);
  });

  it('takes a large message in small pieces', async () => {
    const a = await start('a');
    const c = new TestNode('c');
    const bulk = await accepted(a, c);
    const bytes = Buffer.concat([claimOf(appendOf(c, a, 200_000).length, 5), appendOf(c, a, 200_000)]);

    for (let at = 0; at < bytes.length; at += 997) {
      bulk.sayBytes(bytes.subarray(at, at + 997));
      if (at % 10 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    await a.until(() => a.received.length > 0);

    expect(a.received).toMatchObject([{ packet: append(c, a, 1, 200_000) }]);
  });

  it('that is blocked by a firewall is replaced by gRPC, and tried again later', async () => {
    const [a, b] = [await start('a', { timing: { bulkRetryMin: 100 } }), await start('b')];
    let refused = 0;
    const isAllowed = (data: Buffer): boolean => data[0] !== 0 || ++refused > 3;
    const proxy = opened(new TcpProxy(b.port, isAllowed));
    a.transport.setPeers([{ nodeId: 'b', address: await proxy.listen() }]);
    await a.until(() => a.ups.length > 0);

    a.transport.send(b.member, [append(a, b, 1, 10)]);
    await b.until(() => b.received.length > 0);
    const before = refused;
    await expect.poll(() => refused > 3 && proxy.count, { timeout: 10_000 }).toBe(2);
    a.transport.send(b.member, [append(a, b, 2, 10)]);
    await b.until(() => b.received.length > 1);

    expect(before).toBeLessThan(3);
    expect(a.downs).toEqual([]);
    expect(a.warnings).toMatchObject([{ kind: 'bulk', peer: 'b' }]);
  });

  it('whose other side has vanished is given up, and the link with it', async () => {
    const [a, b] = [await start('a', { timing: { keepalive: 100 } }), await start('b')];
    const proxy = opened(new TcpProxy(b.port));
    a.transport.setPeers([{ nodeId: 'b', address: await proxy.listen() }]);
    await a.until(() => a.ups.length > 0);

    proxy.freezeThose((data) => data[0] === 0);
    a.transport.send(b.member, [append(a, b, 1, 10)]);
    await a.until(() => a.downs.length > 0 && a.ups.length > 1);

    expect(a.downs[0]).toMatchObject({ nodeId: 'b', member: b.member, wasRefused: false });
  });
});
