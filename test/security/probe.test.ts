import { once } from 'node:events';
import { createServer } from 'node:tls';
import { afterAll, expect, it } from 'vitest';
import { systemClock } from '../../src/platform/index.ts';
import { probeTls, type TlsOutcome } from '../../src/transport/dial/tls-probe.ts';
import { CertificateStore, sourcesIn } from '../../src/transport/index.ts';
import { Authority } from '../support/authority.ts';

const authority = new Authority();
afterAll(() => authority.remove());

it.each(['that ends by itself', 'that is cancelled'])(
  'a probe %s does not show as a failed handshake on the other side',
  async (how) => {
    const { current } = new CertificateStore(sourcesIn(authority.issue('a').directory), {
      kind: 'node',
      refusal: () => undefined,
    });
    const server = createServer({ ...current.options, requestCert: true }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const bound = server.address();
    const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
    const seen = new Promise<string>((resolve) => {
      server.once('secureConnection', (socket) =>
        socket.on('error', () => undefined).once('close', () => resolve('secured')),
      );
      server.once('tlsClientError', (error) => resolve(error.message));
    });
    const outcomes: TlsOutcome[] = [];

    const options = { certificates: current, clock: systemClock, limitMs: 15_000, host: '127.0.0.1' };
    const probe = probeTls({ host: '127.0.0.1', port }, options, (outcome) => outcomes.push(outcome));
    if (how === 'that is cancelled') server.once('connection', () => probe.cancel());

    expect(await seen).toBe('secured');
    expect(outcomes.map(({ kind }) => kind)).toEqual(how === 'that is cancelled' ? [] : ['trusted']);
    server.close();
    await once(server, 'close');
  },
);
