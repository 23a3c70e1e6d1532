// One locked route in each adapter for HTTP, on a real socket.

import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { All, Controller, Req, Res, StreamableFile } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import Fastify from 'fastify';
import { onTestFinished } from 'vitest';
import { withLock as withExpressLock } from '../../src/adapters/express.ts';
import { holdfastPlugin } from '../../src/adapters/fastify.ts';
import { withLock as withFetchLock } from '../../src/adapters/fetch.ts';
import { HttpCallersModule } from '../../src/adapters/nestjs/http-callers.ts';
import { currentLock, HOLDFAST, WithLock } from '../../src/adapters/nestjs/index.ts';
import type { HoldfastNode, LockHandle } from '../../src/index.ts';
import { expressApplication } from './express-application.ts';
import { decorate, moduleOf } from './nestjs-application.ts';

/** What a handler gets, whatever its framework. */
export interface Call {
  readonly handle: LockHandle;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Answers with a text or a stream, in the way of the framework. A handler returns the result, unless it is a callback. */
  readonly answer: (body: string | Readable) => unknown;
}

export type Handler = (call: Call) => unknown;
type Serve = (provider: HoldfastNode, name: string, handler: Handler) => Promise<Server>;

const answerOn =
  (response: ServerResponse): Call['answer'] =>
  (body) =>
    void (typeof body === 'string' ? response.end(body) : body.pipe(response));

const onExpress: Serve = async (provider, name, handler) => {
  const { app, server } = await expressApplication();
  app.all(
    '/',
    withExpressLock(provider, name, (handle, request, response) =>
      handler({ handle, request, response, answer: answerOn(response) }),
    ),
  );
  app.all('/never/answers', () => undefined);
  return server;
};

const onFastify =
  (isHijacked: boolean): Serve =>
  async (provider, name, handler) => {
    const app = Fastify();
    await app.register(holdfastPlugin, { provider });
    app.addContentTypeParser('*', (_request, _payload, done) => done(null));
    app.all('/', { config: { lock: name } }, ({ lock, raw }, reply) => {
      const answer: Call['answer'] = isHijacked ? answerOn(reply.hijack().raw) : (body) => void reply.send(body);
      return handler({ handle: lock as LockHandle, request: raw, response: reply.raw, answer });
    });
    app.all('/never/answers', () => undefined);
    await app.listen({ host: '127.0.0.1', port: 0 });
    return app.server;
  };

/** Like the servers for Node.js of Hono and Nitro: a disconnect aborts the request, and cancels the body. */
const onFetch: Serve = async (provider, name, handler) => {
  const answer: Call['answer'] = (body) =>
    new Response(typeof body === 'string' ? body : (Readable.toWeb(body) as ReadableStream));
  const wrapped = withFetchLock<[Request, IncomingMessage, ServerResponse]>(
    provider,
    name,
    async (handle, _request, request, response) => (await handler({ handle, request, response, answer })) as Response,
  );
  const server = createServer(async (request, response) => {
    const client = new AbortController();
    const sent = new Request('http://127.0.0.1/', { method: request.method ?? 'GET', signal: client.signal });
    // A request follows its signal only until it is collected.
    response.once('close', () => client.abort(sent));
    const { status, body } = await wrapped(sent, request, response).catch(() => new Response(null, { status: 500 }));
    await pipeline(body ?? [], response.writeHead(status)).catch(() => undefined);
  });
  return await once(server.listen(0, '127.0.0.1'), 'listening').then(() => server);
};

const onNest =
  (adapter: () => ExpressAdapter | FastifyAdapter): Serve =>
  async (provider, name, handler) => {
    const answer: Call['answer'] = (body) => (typeof body === 'string' ? body : new StreamableFile(body));
    const rawOf = <T extends object>(given: T): T => (given as { readonly raw?: T }).raw ?? given;
    class Routes {
      call(request: IncomingMessage, response: ServerResponse): unknown {
        return handler({
          handle: currentLock() as LockHandle,
          request: rawOf(request),
          response: rawOf(response),
          answer,
        });
      }
    }
    Req()(Routes.prototype, 'call', 0);
    Res({ passthrough: true })(Routes.prototype, 'call', 1);
    decorate(Routes.prototype, 'call', All(), WithLock(name));
    Controller()(Routes);
    const module = moduleOf({
      imports: [HttpCallersModule],
      controllers: [Routes],
      providers: [{ provide: HOLDFAST, useValue: provider }],
    });
    const app = await NestFactory.create(module, adapter(), { logger: false });
    await app.listen(0, '127.0.0.1');
    return app.getHttpServer();
  };

const servers = {
  Express: onExpress,
  Fastify: onFastify(false),
  'Fastify with a hijacked reply': onFastify(true),
  'the Fetch standard': onFetch,
  'NestJS on Express': onNest(() => new ExpressAdapter()),
  'NestJS on Fastify': onNest(() => new FastifyAdapter()),
} as const;

export type Adapter = keyof typeof servers;
export const adapters = Object.keys(servers) as readonly Adapter[];

/** Those whose handlers can answer in a callback. */
export const callbackAdapters: readonly Adapter[] = ['Express', 'Fastify', 'Fastify with a hijacked reply'];

export const plainRequest = 'GET / HTTP/1.1\r\nHost: shop\r\n\r\n';

/** Serves the route for one test. */
export async function lockedServer(adapter: Adapter, provider: HoldfastNode, name: string, handler: Handler) {
  const begun = Promise.withResolvers<Call>();
  const server = await servers[adapter](provider, name, (call) => {
    begun.resolve(call);
    return handler(call);
  });
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  /** Sends this text. Resolves with a function that disconnects, and resolves when the server knows that. */
  const send = async (text: string = plainRequest): Promise<() => Promise<void>> => {
    const client = connect(port, '127.0.0.1').on('error', () => undefined);
    const arrived = once(server, 'request');
    client.resume().write(text);
    const { socket }: IncomingMessage = (await arrived)[0];
    const closed = new Promise((resolve) => socket.once('close', resolve));
    return async () => {
      client.destroy();
      await closed;
      await setImmediate();
    };
  };
  return { server, port, url: `http://127.0.0.1:${port}`, begun: begun.promise, send };
}
