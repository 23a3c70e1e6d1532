import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { probeTls } from '../../../src/transport/dial/tls-probe.ts';
import type { Certificates } from '../../../src/transport/tls/certificates.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';

it('a cancelled TLS handshake that hangs is closed long before its time limit', async () => {
  const [host, clock] = ['127.0.0.1', new VirtualClock()];
  const server = createServer().listen(0, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const certificates = { context: createSecureContext() } as Certificates;
  const { port } = server.address() as AddressInfo;
  const outcomes: unknown[] = [];
  const probe = probeTls({ host, port }, { certificates, clock, host, limitMs: 30_000 }, (each) => outcomes.push(each));
  const [socket] = (await once(server, 'connection')) as [Socket];
  await once(socket, 'data');

  probe.cancel();
  clock.pass(2_001);

  await once(socket, 'close');
  expect(outcomes).toEqual([]);
});
