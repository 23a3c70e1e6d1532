import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { credentials, Server } from '@grpc/grpc-js';
import { BaseServerInterceptingCall } from '@grpc/grpc-js/build/src/server-interceptors.js';
import { Http2SubchannelConnector } from '@grpc/grpc-js/build/src/transport.js';
import { afterAll, afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { connectTransport, http2ServersOf, watchSockets } from '../../../src/transport/streams/grpc-internals.ts';
import { Authority } from '../../support/authority.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';

const authority = new Authority();
const tls = authority.issue('a', { names: ['URI:holdfast:node:a', 'IP:127.0.0.1'] }).directory;
afterAll(() => authority.remove());
afterEach(() => void vi.restoreAllMocks());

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

it('TLS clients are served, whatever text gRPC has for a peer', async () => {
  vi.spyOn(BaseServerInterceptingCall.prototype, 'getPeer').mockReturnValue('somebody');

  await serveTwoClients();
});

it('a missing part is named in an error, with the step to take', async () => {
  const lacking = Object.defineProperty(credentials.createInsecure(), '_createSecureConnector', { value: undefined });
  const server = Object.defineProperty(new Server(), 'http2Servers', { value: undefined });
  const { prototype } = Http2SubchannelConnector;
  const original = Object.getOwnPropertyDescriptors(prototype);
  Object.defineProperty(prototype, 'createSession', { value: undefined });
  onTestFinished(() => void Object.defineProperties(prototype, original));

  expect(() => watchSockets(lacking, () => undefined)).toThrow('_createSecureConnector: install the version');
  expect(() => http2ServersOf(server)).toThrow('http2Servers: install the version');
  const { transport } = connectTransport(new Socket(), {}, () => undefined);
  await expect(transport).rejects.toThrow('createSession: install the version');
});

it('users get the version of gRPC that is tested', () => {
  const read = (path: string) => JSON.parse(readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8'));

  expect(read('package.json').dependencies['@grpc/grpc-js']).toBe(
    read('node_modules/@grpc/grpc-js/package.json').version,
  );
});
