// Clients that read slowly, or not at all. Sockets are real, and the adapters' timers are not.

import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { Controller, Get, Res } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import Fastify, { type FastifyReply, type FastifyServerOptions } from 'fastify';
import { describe, expect, it, onTestFinished } from 'vitest';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { HttpCallersModule } from '../../src/adapters/nestjs/http-callers.ts';
import { currentLock, HOLDFAST, WithLock } from '../../src/adapters/nestjs/index.ts';
import type { LockHandle } from '../../src/index.ts';
import { freshName } from '../api/pair.ts';
import { fakeTimeouts, handlerCluster } from './handler-cluster.ts';
import { adapters, lockedServer, plainRequest } from './locked-servers.ts';
import { decorate, moduleOf, recordingLogger } from './nestjs-application.ts';

const { provider, stateAfter } = handlerCluster();

const nothing = (): undefined => undefined;

/** More than the buffers of the system hold. */
const largeBytes = 48 * 1_024 * 1_024;
const chunk = Buffer.alloc(65_536);
const large = (): Readable => Readable.from(Array(largeBytes / chunk.length).fill(chunk), { objectMode: false });
const oneChunk = (): Readable => Readable.from([Buffer.alloc(largeBytes), ...Array(32).fill(chunk)]);

/** The limit for `oneChunk`. */
const oneChunkMs = 300_000 + largeBytes / 30;

/** Lets time pass until the lock has ended, but an hour at most. The system may take data in any step. */
async function endsWithinAnHour(handle: LockHandle): Promise<boolean> {
  for (let step = 0; step < 24; step += 1) if (!(await stateAfter(150_000, handle)).startsWith('held')) return true;
  return false;
}

/** Reads at least this many bytes, and pauses again. */
const take = (client: Readable, bytes: number): Promise<void> =>
  new Promise((resolve, reject) => {
    let left = bytes;
    const closed = (): void => reject(new Error('the connection has ended'));
    const count = (chunk: Buffer): void => {
      left -= chunk.length;
      if (left > 0) return;
      client.pause().off('data', count).off('close', closed);
      resolve();
    };
    client.on('data', count).on('close', closed).resume();
  });

function request(port: number, text = plainRequest) {
  const client = connect(port, '127.0.0.1').on('error', nothing);
  onTestFinished(() => void client.destroy());
  client.write(text);
  return client;
}

it('a response that its handler has corked is not stalled', async () => {
  const { port, begun } = await lockedServer('Express', provider(), freshName(), ({ response }) => {
    response.cork();
    response.write('part');
  });
  fakeTimeouts();
  request(port);
  const { handle, response } = await begun;

  expect([await stateAfter(900_000, handle), response.socket?.destroyed]).toEqual(['held', false]);
  response.end();
});

it('a pipelined request does not keep its lock behind an answer that never ends', async () => {
  const { port, begun } = await lockedServer('Express', provider(), freshName(), ({ answer }) => answer(large()));
  fakeTimeouts();
  const client = connect(port, '127.0.0.1').on('error', nothing);
  onTestFinished(() => void client.destroy());
  client.write(`${plainRequest.replace(' / ', ' /never/answers ')}${plainRequest}`);
  const { handle } = await begun;

  expect(await stateAfter(299_000, handle)).toBe('held');
  expect(await endsWithinAnHour(handle)).toBe(true);
});

it('a pipelined request waits for as long as the answer before it goes on', async () => {
  const { server, port, begun } = await lockedServer('Express', provider(), freshName(), ({ answer }) =>
    answer(large()),
  );
  fakeTimeouts();
  const arrived = once(server, 'request');
  request(port, `${plainRequest.replace(' / ', ' /never/answers ')}${plainRequest}`).resume();
  const [[, earlier], { handle }] = await Promise.all([arrived, begun]);

  for (let step = 0; step < 4; step += 1) {
    earlier.write('data: a\n\n');
    expect(await stateAfter(200_000, handle)).toBe('held');
  }
  expect(earlier.destroyed).toBe(false);
});

it('the limit ends with its own response, although the handler goes on', async () => {
  const work = Promise.withResolvers<void>();
  const { server, port, begun } = await lockedServer('Express', provider(), freshName(), ({ answer }) => {
    answer('accepted');
    return work.promise;
  });
  fakeTimeouts();
  const client = request(port);
  await take(client, 1);
  client.write(plainRequest.replace(' / ', ' /never/answers '));
  const [, later] = await once(server, 'request');
  large().pipe(later);

  expect([await endsWithinAnHour((await begun).handle), later.destroyed]).toEqual([false, false]);
  work.resolve();
});

it.each([
  ['less than 30 kB/s is cut off', 1_000_000, true],
  ['more gets the time for those bytes too', 4_000_000, false],
])('a stalled client to which the handler goes on writing %s', async (_what, bytes, isCut) => {
  const { port, begun } = await lockedServer('Express', provider(), freshName(), ({ answer }) => answer(large()));
  fakeTimeouts();
  await take(request(port), 1);
  const { handle, response } = await begun;

  for (let step = 0; step < 20 && !response.destroyed; step += 1) {
    await stateAfter(100_000, handle);
    response.write(Buffer.alloc(bytes));
  }
  expect(response.destroyed).toBe(isCut);
  response.destroy();
});

describe.each(adapters)('with %s', (adapter) => {
  async function downloading(stream: Readable) {
    const { port, begun } = await lockedServer(adapter, provider(), freshName(), ({ answer }) => answer(stream));
    fakeTimeouts();
    const client = request(port);
    await take(client, 1);
    return { client, ...(await begun) };
  }

  it('a client that stops reading loses the lock, but not within five minutes', async () => {
    const { handle } = await downloading(large());

    expect(await stateAfter(299_999, handle)).toBe('held');
    expect(await endsWithinAnHour(handle)).toBe(true);
    expect(handle.signal.aborted).toBe(true);
  });

  it('a slow reader is not cut off', async () => {
    const { handle, client } = await downloading(large());

    for (let step = 0; step < 3; step += 1) {
      expect(await stateAfter(290_000, handle)).toBe('held');
      await take(client, largeBytes / 4);
    }
  });

  it('one large chunk gets its time at 30 kB/s on top', async () => {
    const { handle } = await downloading(oneChunk());

    expect(await stateAfter(oneChunkMs - 1_000, handle)).toBe('held');
    expect(await stateAfter(20_000, handle)).not.toBe('held');
  });

  it('a quiet stream of events is not ended', async () => {
    const events = new PassThrough();
    events.write('data: a\n\n');
    const { handle, response } = await downloading(events);

    expect([await stateAfter(600_000, handle), response.destroyed]).toEqual(['held', false]);
    events.end();
  });
});

it.each(['Express', 'Fastify with a hijacked reply', 'NestJS on Express'] as const)(
  'with %s, a client that stops reading ends an awaited pipeline, but not the lock of the work after it',
  async (adapter) => {
    const work = Promise.withResolvers<void>();
    const { port, begun } = await lockedServer(adapter, provider(), freshName(), ({ response }) =>
      pipeline(large(), response).finally(() => work.promise),
    );
    fakeTimeouts();
    await take(request(port), 1);
    const { handle, response } = await begun;

    expect([await endsWithinAnHour(handle), response.destroyed]).toEqual([false, true]);
    work.resolve();
    expect(await stateAfter(0, handle)).toMatch(/given up|failed/);
  },
);

it('a client that stops reading is left alone once the lock has ended', async () => {
  const { port, begun } = await lockedServer('Express', provider(), freshName(), ({ response }) =>
    response.end(Buffer.alloc(largeBytes)),
  );
  fakeTimeouts();
  await take(request(port), 1);
  const { handle, response } = await begun;

  expect([await stateAfter(3_600_000, handle), response.req.socket.destroyed]).toEqual(['released', false]);
});

describe('with Fastify', () => {
  async function serving(options: object, body: (reply: FastifyReply) => unknown = large) {
    const log: string[] = [];
    const logger = { level: 'warn', stream: { write: (line: string) => void log.push(line) } };
    const app = Fastify({ ...options, logger, forceCloseConnections: true } as FastifyServerOptions);
    const begun = Promise.withResolvers<LockHandle>();
    await app.register(holdfastPlugin, { provider: provider() });
    app.get('/', { config: { lock: freshName() } }, async ({ lock }, reply) => {
      begun.resolve(lock as LockHandle);
      return body(reply);
    });
    app.get('/other', async () => 'other');
    const url = await app.listen({ host: '127.0.0.1', port: 0 });
    onTestFinished(() => app.close());
    fakeTimeouts();
    return { url, log, begun: begun.promise };
  }

  function sessionAt(url: string) {
    const session = connectHttp2(url);
    onTestFinished(() => session.destroy());
    return session;
  }

  const [psk, tls] = [Buffer.alloc(32, 7), { ciphers: 'PSK+AES128', maxVersion: 'TLSv1.2' } as const];
  const identity = { pskCallback: () => ({ psk, identity: 'test' }), checkServerIdentity: nothing };
  const length = `${largeBytes}`;
  const piped = (head: (response: ServerResponse) => unknown) => (response: ServerResponse) => {
    head(response);
    return pipeline(large(), response);
  };

  describe.each<[string, string, (response: ServerResponse) => Promise<void>, boolean]>([
    ['chunks', '1.1', piped(nothing), true],
    ['a length', '1.0', piped((response) => response.setHeader('content-length', length)), true],
    [
      'a length from writeHead',
      '1.0',
      piped((response) => response.writeHead(200, { 'Content-Length': length })),
      true,
    ],
    ['a length in a list', '1.1', piped((response) => response.writeHead(200, ['Content-Length', length])), true],
    ['a length from end', '1.1', (response) => finished(response.end(Buffer.alloc(largeBytes))), true],
    ['neither', '1.0', piped((response) => response.writeHead(200, ['Vary', 'Content-Length'])), false],
    ['neither', '1.1', piped((response) => response.removeHeader('transfer-encoding')), false],
    ['another encoding', '1.1', piped((response) => response.setHeader('transfer-encoding', 'identity')), false],
  ])('a stalled answer with %s over HTTP/%s', (_what, version, send, showsCut) => {
    const text = plainRequest.replace('1.1', version);
    const handler = (reply: FastifyReply): unknown => send(reply.hijack().raw);

    it(showsCut ? 'is cut' : 'is reset', async () => {
      const { url, begun } = await serving({}, handler);
      const client = request(Number(new URL(url).port), text);
      await take(client, 1);
      expect(await endsWithinAnHour(await begun)).toBe(true);

      // A write fails at once after a reset. Otherwise the client first gets what was sent.
      const ended = showsCut
        ? finished(client.resume(), { writable: false })
        : promisify(client.write.bind(client))('.');
      expect(await ended.then(nothing, ({ code }) => code)).toBe(showsCut ? undefined : 'ECONNRESET');
    });

    it(`and TLS ${showsCut ? 'is cut' : 'stays open'}, with one warning`, async () => {
      const { url, log, begun } = await serving({ https: { ...tls, pskCallback: () => psk } }, handler);
      const client = connectTls(Number(new URL(url).port), '127.0.0.1', { ...tls, ...identity }).on('error', nothing);
      onTestFinished(() => void client.destroy());
      client.write(text);
      await take(client, 1);

      expect(await endsWithinAnHour(await begun)).toBe(showsCut);
      expect(log.filter((line) => line.includes('GET /: a connection has taken no data for 300 s'))).toEqual([
        expect.stringContaining(showsCut ? 'ending it' : 'it stays open'),
      ]);
    });
  });

  it('over HTTP/2, a slow reader is cut off only when it stops, and its connection goes on', async () => {
    const { url, begun } = await serving({ http2: true });
    const session = sessionAt(url);
    const client = session.request({ ':path': '/' });
    const failed = once(client, 'error');

    for (let step = 0; step < 3; step += 1) {
      await take(client, 300_000);
      expect(await stateAfter(290_000, await begun)).toBe('held');
    }
    let state = 'held';
    for (let step = 0; step < 20 && state === 'held'; step += 1) {
      expect((await session.request({ ':path': '/other' }).toArray()).join('')).toBe('other');
      state = await stateAfter(100_000, await begun);
    }

    expect(state).toBe('given up');
    expect(await failed).toMatchObject([{ code: 'ERR_HTTP2_STREAM_ERROR' }]);
  });
});

it.each([
  ['is never sent', 'failed'],
  ['is sent late', 'released'],
])(
  'with NestJS on Fastify, a returned reply that %s keeps the lock for 10 s after a disconnect',
  async (what, state) => {
    const begun = Promise.withResolvers<{ readonly handle: LockHandle; readonly reply: FastifyReply }>();
    class Routes {
      call(reply: FastifyReply): unknown {
        begun.resolve({ handle: currentLock() as LockHandle, reply });
        return reply;
      }
    }
    Res()(Routes.prototype, 'call', 0);
    decorate(Routes.prototype, 'call', Get(), WithLock(freshName()));
    Controller()(Routes);
    const providers = [{ provide: HOLDFAST, useValue: provider() }];
    const module = moduleOf({ imports: [HttpCallersModule], controllers: [Routes], providers });
    const { logger, log } = recordingLogger();
    const app = await NestFactory.create(module, new FastifyAdapter(), { logger });
    await app.listen(0, '127.0.0.1');
    onTestFinished(() => app.close());
    const client = request(Number(new URL(await app.getUrl()).port));
    const { handle, reply } = await begun.promise;
    fakeTimeouts();
    await Promise.all([once(reply.raw, 'close'), client.destroy()]);

    expect(await stateAfter(9_999, handle)).toBe('held');
    if (what === 'is sent late') void reply.send('done');
    expect(await stateAfter(1, handle)).toBe(state);
    await setImmediate();
    expect(log).toEqual(state === 'failed' ? [expect.stringMatching(/GET \/: .*Await all work/)] : []);
  },
);
