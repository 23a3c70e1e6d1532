import { credentials, Server } from '@grpc/grpc-js';
import { BaseServerInterceptingCall } from '@grpc/grpc-js/build/src/server-interceptors.js';
import { Http2SubchannelConnector } from '@grpc/grpc-js/build/src/transport.js';
import { afterAll, afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { forgetMissingParts, http2ServersOf, watchSockets } from '../../../src/transport/streams/grpc-internals.ts';
import { Authority } from '../../support/authority.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';

const authority = new Authority();
const tls = authority.issue('a', { names: ['URI:holdfast:node:a', 'IP:127.0.0.1'] }).directory;
afterAll(() => authority.remove());
afterEach(forgetMissingParts);
afterEach(() => void vi.restoreAllMocks());

async function warningsOf(action: () => unknown): Promise<readonly string[]> {
  const emit = vi.spyOn(process, 'emitWarning').mockReturnValue();
  await action();
  return emit.mock.calls.map(([text]) => String(text)).filter((text) => text.includes('grpc-js'));
}

async function serveTwoClients(): Promise<void> {
  using directory = temporaryDirectory();
  await using node = await Holdfast.open({
    ...quick,
    nodeId: 'a',
    listen: '127.0.0.1:0',
    dataDir: directory.path,
    tls,
  });
  for (const name of ['first', 'second']) {
    await using client = await Holdfast.connect({ endpoints: [node.status().members[0]?.address ?? ''], tls });
    expect(await client.createLock(name).use(() => name)).toBe(name);
  }
}

it('TLS clients are served without a warning, whatever text gRPC has for a peer', async () => {
  vi.spyOn(BaseServerInterceptingCall.prototype, 'getPeer').mockReturnValue('somebody');

  expect(await warningsOf(serveTwoClients)).toEqual([]);
});

it('TLS clients are served with one warning if gRPC cannot be handed a socket', async () => {
  const { prototype } = Http2SubchannelConnector;
  Object.defineProperty(prototype, 'tcpConnect', { writable: false });
  onTestFinished(() => void Object.defineProperty(prototype, 'tcpConnect', { writable: true }));

  expect(await warningsOf(serveTwoClients)).toEqual([expect.stringContaining('tcpConnect')]);
});

it('each missing part is named in one warning', async () => {
  const lacking = Object.defineProperty(credentials.createInsecure(), '_createSecureConnector', { value: undefined });
  const server = Object.defineProperty(new Server(), 'http2Servers', { value: undefined });
  const use = (): void => {
    watchSockets(lacking, { connected: () => undefined, secured: () => undefined });
    expect(http2ServersOf(server)).toEqual([]);
  };

  expect(await warningsOf(() => [use(), use()])).toEqual([
    expect.stringContaining('_createSecureConnector'),
    expect.stringContaining('http2Servers'),
  ]);
});

it.each(['createCall', 'shutdown', 'startRead', 'sendMessageWithContext', 'halfClose', 'cancelWithStatus'])(
  'TLS clients are served with one warning if the transport or its call lacks %s',
  async (method) => {
    const { prototype } = Http2SubchannelConnector;
    const { connect } = prototype;
    vi.spyOn(prototype, 'connect').mockImplementation(async function (this: Http2SubchannelConnector, ...args) {
      const transport = await connect.apply(this, args);
      const hasOurSocket = Object.hasOwn(this, 'tcpConnect');
      if (!hasOurSocket) return transport;
      const createCall = transport.createCall.bind(transport);
      transport.createCall = (...given) => Object.assign(createCall(...given), { [method]: undefined });
      return Object.assign(transport, { [method]: undefined });
    });

    expect(await warningsOf(serveTwoClients)).toEqual([expect.stringContaining('"transport"')]);
  },
);
