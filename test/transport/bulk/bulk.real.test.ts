import { isDeepStrictEqual } from 'node:util';
import { afterEach, describe, expect, it } from 'vitest';
import { type Clock, systemClock } from '../../../src/platform/index.ts';
import { capabilities, frameOf } from '../../../src/transport/bulk/frames.ts';
import { encodeFrames } from '../../../src/transport/codec/frame-codec.ts';
import { encodeValue } from '../../../src/transport/codec/msgpack.ts';
import type { Packet } from '../../../src/transport/index.ts';
import type { ProxiedConnection } from '../../support/proxied-connection.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { until } from '../../support/waiting.ts';
import { append, linked, TestNode, type TestNodeOptions } from '../node.ts';
import { helloTuple, peerPath, RawStream } from '../raw-stream.ts';
import { RawBulkConnection } from './raw-bulk-connection.ts';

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

const replyOf = (from: TestNode, to: TestNode): Packet => ({
  kind: 'raft',
  message: { kind: 'append-reply', from: from.member, to: to.member, term: 3, accepted: true, request: 1, match: 9 },
});

/** A gRPC stream of the node `c` that `node` has accepted. */
async function stream(node: TestNode, c: TestNode, name: 'Control' | 'Append'): Promise<RawStream> {
  const call = opened(new RawStream(node.address, peerPath(name))).say(helloTuple(c.hello()));
  await call.until(() => call.answers.length > 0);
  return call;
}

/** A bulk connection of the node `c`, which has a control stream to `node`. */
async function accepted(node: TestNode, c: TestNode): Promise<RawBulkConnection> {
  await stream(node, c, 'Control');
  const bulk = opened(new RawBulkConnection(node)).introduce(c.hello());
  await bulk.until(() => bulk.frames.some(({ kind }) => kind === 'greeting'));
  return bulk;
}

/** Waits until `from` has an answer on its bulk connection, and so knows what `to` can read. */
async function answered(from: TestNode, to: TestNode): Promise<void> {
  await from.until(() => from.ups.length > 0);
  from.transport.send(to.member, [append(from, to, 1, 10)]);
  await to.until(() => to.messages('append').length > 0);
  to.transport.send(from.member, [replyOf(to, from)]);
  await from.until(() => from.messages('append-reply').length > 0);
}

const commands: Packet = { kind: 'forward', isReply: false, body: 'commands', prefersBulk: true };

const forwardedTo = ({ received }: TestNode): readonly unknown[] =>
  received.flatMap(({ packet }) => (packet.kind === 'forward' ? [packet.body] : []));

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
    ['a ping', claimOf(0, 0)],
    ['a log entry', Buffer.concat([claimOf(1, 5), Buffer.from([0xc0])])],
  ])('that begins with %s is closed at once, with one log line', { timeout: 8_000 }, async (_, bytes) => {
    const [a, b] = [await start('a'), await start('b')];
    await linked(a, b);

    await opened(new RawBulkConnection(a)).sayBytes(bytes).ended();
    await a.until(() => a.warnings.length > 0);

    expect(a.warnings).toMatchObject([{ kind: 'stranger', peer: '127.0.0.1' }]);
    expect([a.downs, b.downs, a.received]).toEqual([[], [], []]);
  });

  it('that sends nothing after its first byte is closed in time', async () => {
    const a = await start('a', { timing: { inboundHelloMs: 200 } });

    await opened(new RawBulkConnection(a)).sayBytes(Buffer.alloc(1)).ended();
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

    const bulk = opened(new RawBulkConnection(a)).introduce({ ...c.hello(), ...change });
    await bulk.ended();

    expect(bulk.frames[0]?.body).toEqual(
      encodeValue(['refused', 'NOT_READY', 'this process of c has no control stream to this node']),
    );
  });

  it('goes through the same handshake check as any other stream', async () => {
    const [a, c] = [await start('a'), new TestNode('c')];
    await stream(a, c, 'Control');
    a.judging = () => ({ code: 'UNKNOWN_MEMBER', text: 'who is that?' });

    const bulk = opened(new RawBulkConnection(a)).introduce(c.hello());
    await bulk.ended();

    expect(bulk.frames.map(({ body }) => body)).toEqual([encodeValue(['refused', 'UNKNOWN_MEMBER', 'who is that?'])]);
  });

  it('that was refused cannot repeat the handshake', async () => {
    const [a, c] = [await start('a'), new TestNode('c')];
    await stream(a, c, 'Control');
    const judged: unknown[] = [];
    a.judging = (hello) => void judged.push(hello);
    const hellos = [{ ...c.hello(), boot: 'b2' }, c.hello()];
    const frames = hellos.map((hello) => frameOf('greeting', encodeValue(helloTuple(hello))));

    await opened(new RawBulkConnection(a)).sayBytes(Buffer.concat(frames)).ended();

    expect(judged).toEqual([]);
  });

  it('carries only messages whose sender is its peer', async () => {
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
    ['a forwarded request that is none', 'forward', Uint8Array.from([0xc1])],
    ['a compact frame that is too short', 'compact', new Uint8Array(24)],
    ['a second introduction', 'greeting', encodeValue(['hello'])],
    ['a malformed confirmation', 'arrived', new Uint8Array(3)],
    ['a confirmation of data that it never got', 'arrived', Uint8Array.from([0, 1, 0, 0])],
  ] as const)('that carries %s is closed, and the control stream stays open', async (_, kind, body) => {
    const a = await start('a');
    const c = new TestNode('c');
    const control = await stream(a, c, 'Control');
    const bulk = opened(new RawBulkConnection(a)).introduce(c.hello());

    await bulk.say(kind, body).ended();
    control.say([[6, c.member, a.member, 3, 7, 9]]);
    await a.until(() => a.messages('heartbeat').length > 0);

    expect(a.warnings).toMatchObject([{ kind: 'bad-input', peer: c.member }]);
  });

  it('replies with compact frames after a ping', async () => {
    const [a, c] = [await start('a'), new TestNode('c')];
    const bulk = (await accepted(a, c)).say('ping', capabilities);
    await bulk.until(() => bulk.frames.at(-1)?.kind === 'alive');
    bulk.frames.length = 0;

    a.transport.send(c.member, [replyOf(a, c)]);
    // A compact frame could not show the receiver that it is not meant.
    a.transport.send(c.member, [replyOf(a, new TestNode('d'))]);
    await bulk.until(() => bulk.frames.length >= 2);

    expect(bulk.frames.map(({ kind }) => kind)).toEqual(['compact', 'append']);
  });

  it('carries the forwarded requests that prefer it, while others use gRPC', async () => {
    const [a, b] = [await start('a'), await start('b')];
    const proxy = opened(await TcpProxy.to(b.port));
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await answered(a, b);

    for (const connection of proxy.connections) if (connection.kind !== 'bulk') connection.hold('up');
    a.transport.send(b.member, [{ kind: 'forward', isReply: false, body: 'beats' }, commands]);
    await b.until(() => forwardedTo(b).length > 0);
    for (const connection of proxy.connections) connection.heal();
    await b.until(() => forwardedTo(b).length > 1);

    expect(forwardedTo(b)).toEqual(['commands', 'beats']);
  });

  it('takes over forwarded requests only when none that used gRPC can be under way', async () => {
    const [a, b] = [await start('a', { timing: { bulkConnectWaitMs: 0 } }), await start('b')];
    const proxy = opened(
      await TcpProxy.to(b.port, (connection) => connection.kind === 'bulk' && connection.hold('up')),
    );
    const hold = (kind: 'http2' | 'bulk'): void => {
      for (const connection of proxy.connections) connection.heal();
      for (const connection of proxy.connections) if (connection.kind === kind) connection.hold('up');
    };
    const send = (body: string, followsOthers: boolean): void =>
      a.transport.send(b.member, [{ kind: 'forward', isReply: false, body, prefersBulk: true, followsOthers }]);
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await a.until(() => a.ups.length > 0);
    send('first', false);
    await b.until(() => forwardedTo(b).includes('first'));
    for (const connection of proxy.connections) connection.heal();
    await until('the gRPC connection for entries ends', () => proxy.connections.length === 2);
    await answered(a, b);

    hold('bulk');
    send('second', true);
    a.transport.send(b.member, [{ kind: 'forward', isReply: false, body: 'beats' }]);
    await b.until(() => forwardedTo(b).includes('beats'));
    expect(forwardedTo(b)).toEqual(['first', 'second', 'beats']);

    hold('http2');
    send('third', false);
    send('fourth', true);
    await b.until(() => forwardedTo(b).includes('fourth'));
    for (const connection of proxy.connections) connection.heal();
    expect(forwardedTo(b).slice(3)).toEqual(['third', 'fourth']);
  });

  it('receives a large message in small pieces', async () => {
    const a = await start('a');
    const c = new TestNode('c');
    const bulk = await accepted(a, c);
    const body = appendOf(c, a, 200_000);
    const bytes = Buffer.concat([claimOf(body.length, 5), body]);

    for (let at = 0; at < bytes.length; at += 997) {
      bulk.sayBytes(bytes.subarray(at, at + 997));
      if (at % 10 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    await a.until(() => a.received.length > 0);

    expect(isDeepStrictEqual(a.received[0]?.packet, append(c, a, 1, 200_000))).toBe(true);
  });

  it('answers a flood of pings with few answers, and still answers the next one', async () => {
    const a = await start('a');
    const bulk = await accepted(a, new TestNode('c'));
    const answers = (): number => bulk.frames.filter(({ kind }) => kind === 'alive').length;

    bulk.sayBytes(Buffer.alloc(5 * 100_000));
    await bulk.until(() => answers() > 0);
    bulk.say('append', appendOf(new TestNode('c'), a));
    await a.until(() => a.received.length > 0);
    const before = answers();
    bulk.say('ping', new Uint8Array());
    await bulk.until(() => answers() > before);

    expect(before).toBeLessThan(1_000);
  });

  it('sends all that was accepted when its node closes', async () => {
    const timing = { closeGraceMs: 15_000 };
    const [a, b] = [await start('a', { timing }), await start('b', { timing })];
    a.transport.setPeers([{ nodeId: 'b', address: b.address }]);
    await a.until(() => a.ups.length > 0);

    // More than the connection takes at once.
    for (let request = 1; request <= 20; request += 1) a.transport.send(b.member, [append(a, b, request, 200_000)]);
    await a.transport.close();
    await b.until(() => b.messages('append').length === 20);

    expect(a.warnings).toEqual([]);
  });

  it.each([
    ['run', { run: 2 }],
    ['boot', { boot: 'b2' }],
  ])('is not used if a process with another %s than that of the control stream answers', async (_, other) => {
    const [a, b] = [await start('a'), await start('b')];
    const own = b.hello();
    const answersAsOther = ({ kind }: ProxiedConnection): void => {
      if (kind === 'bulk') b.hello = () => ({ ...own, ...other });
    };
    const proxy = opened(await TcpProxy.to(b.port, answersAsOther));

    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await a.until(() => a.ups.length > 0);

    expect(a.warnings).toMatchObject([{ kind: 'bulk', text: expect.stringContaining('another process') }]);
  });

  it('that a firewall silently drops does not delay the start', async () => {
    const [a, b] = [await start('a', { timing: { helloMs: 60_000, bulkConnectWaitMs: 0 } }), await start('b')];
    const swallows = (connection: ProxiedConnection): void => {
      if (connection.kind === 'bulk') connection.hold();
    };
    const proxy = opened(await TcpProxy.to(b.port, swallows));
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);

    await a.until(() => a.ups.length > 0);
    a.transport.send(b.member, [append(a, b, 1, 10)]);
    await b.until(() => b.received.length > 0);

    expect(a.downs).toEqual([]);
  });

  it('takes over from gRPC without a break or a loss, also if it is faster', async () => {
    const [a, b] = [await start('a', { timing: { bulkConnectWaitMs: 0, closeGraceMs: 15_000 } }), await start('b')];
    const late = (connection: ProxiedConnection): void => {
      if (connection.kind === 'bulk') connection.hold('down');
    };
    const proxy = opened(await TcpProxy.to(b.port, late));
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await a.until(() => a.ups.length > 0);
    const bulk = proxy.connections.find(({ kind }) => kind === 'bulk');

    // Replies need the stream that the peer opened, and it is gRPC until the bulk connection is in use.
    const exchange = async (request: number): Promise<void> => {
      a.transport.send(b.member, [append(a, b, request, 10)]);
      await b.until(() => b.messages('append').length === request);
      const reply = { from: b.member, to: a.member, term: 3, accepted: true, request, match: 9 } as const;
      const answer: Packet = { kind: 'raft', message: { kind: 'append-reply', ...reply } };
      b.transport.send(a.member, [answer]);
      await a.until(() => a.messages('append-reply').some((reply) => isDeepStrictEqual(reply, answer)));
    };
    for (let request = 1; request <= 5; request += 1) await exchange(request);
    const others = proxy.connections.filter((connection) => connection !== bulk);
    for (const connection of others) connection.hold('up');
    a.transport.send(b.member, [append(a, b, 6, 10)]);
    bulk?.heal();
    await expect
      .poll(() => {
        a.transport.send(b.member, [{ kind: 'snapshot', isReply: false, body: 'overtakes' }]);
        return b.messages('snapshot').length;
      })
      .toBeGreaterThan(0);
    for (const connection of others) connection.heal();
    await b.until(() => b.messages('append').length === 6);
    await expect.poll(() => proxy.connections.length).toBe(2);
    for (let request = 7; request <= 10; request += 1) await exchange(request);

    expect(bulk?.isOpen).toBe(true);
    expect([a.downs, b.downs]).toEqual([[], []]);
  });

  it('that is blocked by a firewall is replaced by gRPC, and tried again later', async () => {
    const [a, b] = [await start('a', { timing: { bulkRetryMsMin: 20, bulkRetryMsMax: 20 } }), await start('b')];
    let isBlocked = true;
    const firewall = (connection: ProxiedConnection): void => {
      if (connection.kind === 'bulk' && isBlocked) connection.reset();
    };
    const proxy = opened(await TcpProxy.to(b.port, firewall));
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await a.until(() => a.ups.length > 0);

    a.transport.send(b.member, [append(a, b, 1, 10)]);
    await b.until(() => b.received.length > 0);
    isBlocked = false;
    const kinds = (): unknown => proxy.connections.map(({ kind }) => kind).toSorted();
    await expect.poll(kinds).toEqual(['bulk', 'http2']);
    a.transport.send(b.member, [append(a, b, 2, 10)]);
    await b.until(() => b.received.length > 1);

    expect(a.downs).toEqual([]);
    expect(a.warnings).toMatchObject([{ kind: 'bulk', peer: 'b' }]);
  });

  it('that a firewall cuts after it opens interrupts the link only once', async () => {
    const [a, b] = [await start('a', { timing: { bulkRetryMsMin: 0, bulkConnectWaitMs: 60_000 } }), await start('b')];
    let attempts = 0;
    const proxy = opened(
      await TcpProxy.to(b.port, ({ kind }) => {
        if (kind === 'bulk') attempts += 1;
      }),
    );
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await a.until(() => a.ups.length > 0);

    for (const connection of proxy.connections) if (connection.kind === 'bulk') connection.reset();
    await a.until(() => a.ups.length > 1);
    a.transport.send(b.member, [append(a, b, 2, 10)]);
    await b.until(() => b.received.length > 0);

    expect(attempts).toBe(1);
    expect(a.warnings).toMatchObject([
      { kind: 'bulk', peer: 'b', text: expect.stringContaining('replication goes on') },
    ]);
  });

  it('keeps carrying replies when a gRPC stream that its peer has abandoned arrives late', async () => {
    const [b, c] = [await start('b'), new TestNode('c')];
    const bulk = (await accepted(b, c)).say('append', appendOf(c, b));
    await b.until(() => b.received.length > 0);

    await stream(b, c, 'Append');
    b.transport.send(c.member, [replyOf(b, c)]);
    await bulk.until(() => bulk.hasEnded || bulk.frames.some(({ kind }) => kind === 'append'));

    expect(bulk.hasEnded).toBe(false);
  });

  it('of a former link does not get the replies of the present one', async () => {
    const [b, c] = [await start('b'), new TestNode('c')];
    const former = await accepted(b, c);
    await stream(b, c, 'Control');
    const present = await stream(b, c, 'Append');

    former.say('ping', Buffer.alloc(0));
    await former.until(() => former.hasEnded || former.frames.some(({ kind }) => kind === 'alive'));
    b.transport.send(c.member, [replyOf(b, c)]);

    await expect.poll(() => present.answers.length).toBe(2);
  });

  it('whose other side has vanished is closed, together with the link', async () => {
    // gRPC has the same limit for its pings, with timers of its own. If it were short, a busy machine would break the
    // link before the test does. So it is long, and the test fires the timers of the bulk connection itself.
    const limitMs = 600_000;
    const due = new Set<() => void>();
    const after: Clock['after'] = (ms, fire) => {
      if (ms !== limitMs) return systemClock.after(ms, fire);
      due.add(fire);
      return { cancel: () => void due.delete(fire) };
    };
    const a = await start('a', { clock: { ...systemClock, after }, timing: { keepaliveMs: limitMs } });
    const b = await start('b');
    const proxy = opened(await TcpProxy.to(b.port));
    a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
    await a.until(() => a.ups.length > 0);
    const bulk = proxy.connections.find(({ kind }) => kind === 'bulk');

    bulk?.hold();
    a.transport.send(b.member, [append(a, b, 1, 10)]);
    await until('the link is down', () => {
      for (const fire of [...due]) if (due.delete(fire)) fire();
      return a.downs.length > 0;
    });
    bulk?.heal();

    await until('the connection is closed', () => bulk?.isOpen === false);
    await a.until(() => a.ups.length > 1);
    expect(a.downs).toMatchObject([{ nodeId: 'b', member: b.member, wasRefused: false }]);
  });
});
