import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../src/platform/index.ts';
import {
  type ClientAcceptor,
  type ClientChannel,
  type ClientChannelHandlers,
  type ClientHello,
  type ConnectOptions,
  connectClient,
  type Refused,
  type ServerHello,
  TransportError,
  type Value,
} from '../../../src/transport/index.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { TestNode, type TestNodeOptions, Waitable } from '../node.ts';
import { clientPath, RawStream } from '../raw-stream.ts';

const open: { close(): unknown }[] = [];

afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});

/** One end of a client's stream, which records what it receives. */
class End extends Waitable implements ClientChannelHandlers {
  readonly received: Value[] = [];
  readonly ends: { readonly text: string; readonly refused: Refused | undefined }[] = [];
  drains = 0;

  receive(body: Value): void {
    this.received.push(body);
    this.happened();
  }

  drained(): void {
    this.drains += 1;
    this.happened();
  }

  closed(reason: { readonly text: string; readonly refused: Refused | undefined }): void {
    this.ends.push(reason);
    this.happened();
  }
}

/** Lets every client in and keeps its end. */
class RecordingAcceptor extends Waitable implements ClientAcceptor {
  readonly hellos: ClientHello[] = [];
  readonly accepted: { readonly end: End; readonly channel: ClientChannel }[] = [];
  readonly answer: ServerHello = { clusterId: 'c1', nodeId: 'a' };

  accept(hello: ClientHello, channel: ClientChannel): { hello: ServerHello; handlers: End } {
    const end = new End();
    this.hellos.push(hello);
    this.accepted.push({ end, channel });
    queueMicrotask(() => this.happened());
    return { hello: this.answer, handlers: end };
  }

  inbound(place = 0): Promise<{ readonly end: End; readonly channel: ClientChannel }> {
    return this.until(() => this.accepted[place]);
  }
}

const start = async (clients: ClientAcceptor, options?: TestNodeOptions): Promise<TestNode> => {
  const node = new TestNode('a', { clients, ...options });
  open.push(node.transport);
  return node.start();
};

const dialled = (endpoint: string, options?: Partial<ConnectOptions>): { end: End; channel: ClientChannel } => {
  const end = new End();
  const hello = { clusterId: undefined, label: 'worker 1', requireLeader: true };
  const channel = connectClient({ endpoint, hello, handlers: end, clock: systemClock, insecure: false, ...options });
  open.push(channel);
  return { end, channel };
};

describe('a client stream', () => {
  it('completes the handshake and carries bodies both ways, in order', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const hellos: ServerHello[] = [];

    const { end, channel } = dialled(node.address, { opened: (hello) => hellos.push(hello) });
    for (let i = 0; i < 100; i += 1) channel.send([i, new Uint8Array(3)]);
    const inbound = await acceptor.inbound();
    await inbound.end.until(() => inbound.end.received.length === 100);
    inbound.channel.send('well');
    inbound.channel.send('done');
    await end.until(() => end.received.length === 2);

    expect(acceptor.hellos).toEqual([expect.objectContaining({ label: 'worker 1', requireLeader: true })]);
    expect(hellos).toEqual([{ ...acceptor.answer, checksAnswers: false }]);
    expect(inbound.end.received).toEqual(Array.from({ length: 100 }, (_, i) => [i, new Uint8Array(3)]));
    expect(end.received).toEqual(['well', 'done']);
  });

  it('delivers what was sent before a close, then notifies both sides once', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const { end, channel } = dialled(node.address);
    channel.send('hello');
    const inbound = await acceptor.inbound();
    await inbound.end.until(() => inbound.end.received.length > 0);

    channel.send('goodbye');
    channel.close();
    await inbound.end.until(() => inbound.end.ends.length > 0);
    await end.until(() => end.ends.length > 0);

    expect(inbound.end.received).toEqual(['hello', 'goodbye']);
    expect(inbound.end.ends).toEqual([{ text: 'the client ended the stream or its connection', refused: undefined }]);
    expect(end.ends).toEqual([{ text: 'closed by this side', refused: undefined }]);
  });

  it('delivers what the node sent before it closed the stream', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const { end } = dialled(node.address);
    const inbound = await acceptor.inbound();

    inbound.channel.send('moved');
    inbound.channel.close();
    await end.until(() => end.ends.length > 0);
    await inbound.end.until(() => inbound.end.ends.length > 0);

    expect(end.received).toEqual(['moved']);
    expect(end.ends).toMatchObject([{ text: expect.stringContaining('the node ended the stream') }]);
    expect(inbound.end.ends).toEqual([{ text: 'closed by this side', refused: undefined }]);
  });

  it('notifies the client that the node is gone', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const { end } = dialled(node.address);
    await acceptor.inbound();

    await node.transport.close();
    await end.until(() => end.ends.length > 0);

    expect(end.ends).toHaveLength(1);
  });

  it('notifies the node when the client disappears without closing', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const proxy = await TcpProxy.to(node.port);
    dialled(proxy.address);
    const inbound = await acceptor.inbound();

    await proxy.close();
    await inbound.end.until(() => inbound.end.ends.length > 0);

    expect(inbound.end.ends).toMatchObject([{ text: 'the client ended the stream or its connection' }]);
  });

  it('is ended by the node when the network goes silent', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor, { timing: { inboundKeepaliveMs: 50 } });
    const proxy = await TcpProxy.to(node.port);
    open.push(proxy);
    dialled(proxy.address);
    const inbound = await acceptor.inbound();

    proxy.hold();
    await inbound.end.until(() => inbound.end.ends.length > 0);

    expect(inbound.end.ends).toHaveLength(1);
  });

  it('makes a fast sender wait for a slow reader, and signals when to resume', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const { end } = dialled(node.address);
    const inbound = await acceptor.inbound();

    let sent = 0;
    while (inbound.channel.send(new Uint8Array(200_000))) sent += 1;
    await inbound.end.until(() => inbound.end.drains > 0);
    await end.until(() => end.received.length === sent + 1);

    expect(inbound.end.drains).toBe(1);
    expect(inbound.channel.send('more')).toBe(true);
  });

  it('is closed with a reason when a slow reader exceeds the queue limit', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor, { limits: { clientQueueBytesMax: 500_000 } });
    const { end } = dialled(node.address);
    const inbound = await acceptor.inbound();

    for (let i = 0; i < 40; i += 1) inbound.channel.send(new Uint8Array(200_000));
    await inbound.end.until(() => inbound.end.ends.length > 0);
    await end.until(() => end.ends.length > 0);

    expect(inbound.end.ends).toMatchObject([{ text: 'the other side reads too slowly: its queue is full' }]);
  });

  it('ends when a frame from the node is bad', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const { end } = dialled(node.address, { limits: { messageBytesMax: 1_000 } });
    const inbound = await acceptor.inbound();

    inbound.channel.send(new Uint8Array(1_001));
    await end.until(() => end.ends.length > 0);

    expect(end.received).toEqual([]);
    expect(end.ends).toMatchObject([{ text: '1004 bytes, at most 1000 are allowed' }]);
  });

  it('ends when a frame from the client is bad, and the node keeps running', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);
    const rawStream = new RawStream(node.address, clientPath);
    open.push(rawStream);
    rawStream.say(['hello', 1, 'client', null, 'x', true]);
    const inbound = await acceptor.inbound();

    rawStream.sayBytes(Uint8Array.from([0x81, 0x01, 0x01]));
    await inbound.end.until(() => inbound.end.ends.length > 0);
    dialled(node.address).channel.send('hello');
    const other = await acceptor.inbound(1);
    await other.end.until(() => other.end.received.length > 0);

    expect(inbound.end.received).toEqual([]);
    expect(inbound.end.ends).toMatchObject([{ text: 'malformed message: an unsupported type (0x81)' }]);
  });
});

describe('connecting', () => {
  it('makes a single TCP connection', async () => {
    const acceptor = new RecordingAcceptor();
    const proxy = await TcpProxy.to((await start(acceptor)).port);
    open.push(proxy);

    dialled(proxy.address);
    await acceptor.inbound();

    expect(proxy.made.all).toBe(1);
  });

  it('reports a refusal with its code', async () => {
    const node = await start({ accept: () => ({ code: 'WRONG_CLUSTER', text: 'this is c1' }) });

    const { end } = dialled(node.address);
    await end.until(() => end.ends.length > 0);

    expect(end.ends).toMatchObject([{ refused: { code: 'WRONG_CLUSTER', text: 'this is c1' } }]);
  });

  it('is refused as overloaded beyond the limit of clients, and possible again when one has left', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor, { limits: { clientStreamsMax: 1 } });
    const first = dialled(node.address);
    const inbound = await acceptor.inbound();

    const second = dialled(node.address);
    await second.end.until(() => second.end.ends.length > 0);
    first.channel.close();
    await inbound.end.until(() => inbound.end.ends.length > 0);
    dialled(node.address);
    await acceptor.inbound(1);

    expect(second.end.ends).toMatchObject([{ refused: { code: 'OVERLOADED' } }]);
  });

  it('to a port with no listener fails with a message that says so', async () => {
    const node = await start(new RecordingAcceptor());
    await node.transport.close();

    const { end, channel } = dialled(node.address);
    await end.until(() => end.ends.length > 0);

    expect(end.ends).toEqual([{ kind: 'refused', text: 'nobody listens there', refused: undefined }]);
    expect(channel.send('too late')).toBe(false);
  });

  it('to a server of HTTP, such as the health port, fails with a message that says so', async () => {
    const server = createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());

    const { end } = dialled(`127.0.0.1:${Reflect.get(Object(server.address()), 'port')}`);
    await end.until(() => end.ends.length > 0);

    expect(end.ends).toEqual([{ text: expect.stringContaining('this port speaks HTTP'), refused: undefined }]);
  });

  it('to a server that accepts but stays silent times out', async () => {
    const node = await start(new RecordingAcceptor());
    const proxy = await TcpProxy.to(node.port);
    open.push(proxy);
    const endpoint = proxy.address;
    proxy.hold();

    const { end } = dialled(endpoint, { dialTimeoutMs: 80 });
    await end.until(() => end.ends.length > 0);

    expect(end.ends).toEqual([{ kind: 'timeout', text: 'no answer within 80 ms', refused: undefined }]);
  });

  it('to a node without client service fails', async () => {
    const node = new TestNode('a');
    open.push(node.transport);
    await node.start();

    const { end } = dialled(node.address);
    await end.until(() => end.ends.length > 0);

    expect(end.ends).toHaveLength(1);
  });

  it('can be cancelled before it succeeds, and reports that asynchronously', async () => {
    const acceptor = new RecordingAcceptor();
    const node = await start(acceptor);

    const { end, channel } = dialled(node.address);
    channel.close();
    const during = end.ends.length;
    await end.until(() => end.ends.length > 0);

    expect(during).toBe(0);
    expect(end.ends).toHaveLength(1);
  });

  it('refuses an invalid endpoint with a typed error', () => {
    expect(() => dialled('somewhere')).toThrow(TransportError);
  });
});
