// Serves one streamed route with and without a lock. It sends its port, and answers each message with its processor time.

import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { libraryAt } from '../../adapters/holdfast.ts';
import type { Adapter, ServerSettings } from '../messages.ts';

const { root, dataDir, adapter, isHttp2 }: ServerSettings = JSON.parse(process.argv[2] ?? '');
const node = await (await libraryAt(root)).Holdfast.open({ dataDir });
const entry = await import(pathToFileURL(join(root, `dist/src/adapters/${adapter}.js`)).href);

function answerFor(url: string | undefined): { readonly writes: number; readonly chunk: Buffer } {
  const query = new URLSearchParams(url?.split('?')[1]);
  return { writes: Number(query.get('writes')), chunk: Buffer.alloc(Number(query.get('bytes')), 'a') };
}

async function write({ url }: IncomingMessage, response: ServerResponse): Promise<void> {
  const { writes, chunk } = answerFor(url);
  for (let done = 0; done < writes; done += 1) if (!response.write(chunk)) await once(response, 'drain');
  response.end();
}

function stream({ url }: Request): Response {
  const { writes, chunk } = answerFor(url);
  let left = writes;
  const pull = (controller: ReadableStreamDefaultController): void => {
    left -= 1;
    controller.enqueue(chunk);
    if (left === 0) controller.close();
  };
  return new Response(new ReadableStream({ pull }));
}

type Listener = (request: IncomingMessage, response: ServerResponse) => unknown;

const isLocked = ({ url }: IncomingMessage): boolean => url?.startsWith('/locked') === true;

const serverOf = (listener: Listener): Server =>
  Reflect.apply(isHttp2 ? createHttp2Server : createServer, undefined, [listener]);

const servers: Readonly<Record<Adapter, () => Promise<Server>>> = {
  // Express itself has no HTTP/2, and adds nothing to a write.
  express: async () => {
    const locked = entry.withLock(node, 'export', (_handle: unknown, ...args: Parameters<Listener>) => write(...args));
    return serverOf((request, response) => (isLocked(request) ? locked : write)(request, response, console.error));
  },
  fastify: async () => {
    const app = Reflect.apply<undefined, [object], FastifyInstance>(Fastify, undefined, [{ http2: isHttp2 }]);
    await app.register(entry.holdfastPlugin, { provider: node });
    const handler = (request: FastifyRequest, reply: FastifyReply): unknown => write(request.raw, reply.hijack().raw);
    await app
      .get('/plain', handler)
      .get('/locked', { config: Object({ lock: 'export' }) }, handler)
      .ready();
    return app.server;
  },
  fetch: async () => {
    const locked = entry.withLock(node, 'export', (_handle: unknown, request: Request) => stream(request));
    return serverOf(async (request, response) => {
      const answer: Response = await (isLocked(request) ? locked : stream)(new Request(`http://shop${request.url}`));
      for await (const chunk of answer.body ?? []) if (!response.write(chunk)) await once(response, 'drain');
      response.end();
    });
  },
};

const server = await servers[adapter]();
await once(server.listen(0, '127.0.0.1'), 'listening');
process.on('disconnect', () => process.exit());
process.on('message', () => {
  const { user, system } = process.cpuUsage();
  process.send?.((user + system) / 1_000);
});
process.send?.((server.address() as AddressInfo).port);
