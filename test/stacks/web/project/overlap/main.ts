// A server whose handlers pause in the middle of their work. Arguments: the framework, its port, and the address of a node.

import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ReadableStream as NodeWebStream } from 'node:stream/web';
import { serve } from '@hono/node-server';
import express from 'express';
import type { LockHandle } from 'holdfast';
import { Holdfast } from 'holdfast';
import { withLock as withExpressLock } from 'holdfast/express';
import { withLock } from 'holdfast/fetch';
import { Hono } from 'hono';
import { stream } from 'hono/streaming';
import { ship } from './work.ts';

declare const Bun: { serve(options: object): void } | undefined;
declare const Deno:
  | { serve(options: object, handler: (request: Request) => Response | Promise<Response>): void }
  | undefined;

const [framework, portText, address = ''] = process.argv.slice(2);
const [hostname, port] = ['127.0.0.1', Number(portText)];
const holdfast = await Holdfast.connect({ endpoints: [address], sessionTtl: 60_000 });
const lock = { name: 'work/:id', cancelOnDisconnect: true };

async function* chunks(id: string, handle: LockHandle): AsyncGenerator<Uint8Array> {
  yield Buffer.from('a');
  await ship(id, handle);
  yield Buffer.from('b');
}

const fail = (): never => {
  throw new Error('a bug');
};

function serveExpress(): void {
  const app = express();
  app.use((request, response, next) => {
    response.once('close', () => console.log(`closed ${request.url}`));
    next();
  });
  app.get(
    '/:shape/:id',
    withExpressLock(
      holdfast,
      { ...lock, name: ({ params }: express.Request<{ shape: string; id: string }>) => `work/${params.id}` },
      (handle, request, response: express.Response, next) => {
        const { shape, id } = request.params;
        if (shape === 'await') return ship(id, handle).then(() => response.send('ab'));
        if (shape === 'error') return ship(id, handle).then(fail);
        if (shape === 'callback') return void ship(id, handle).then(() => response.send('ab'));
        if (shape === 'next') return void ship(id, handle).then(() => next('route'));
        if (shape === 'stream') return pipeline(Readable.from(chunks(id, handle)), response);
        return response.send('ab');
      },
    ),
  );
  app.get('/next/:id', (_request, response) => response.send('ab'));
  app.listen(port, hostname);
}

async function respond(handle: LockHandle, request: Request): Promise<Response> {
  const [, shape, id = ''] = new URL(request.url).pathname.split('/');
  if (shape === 'stream') return new Response(NodeWebStream.from(chunks(id, handle)) as ReadableStream);
  if (shape === 'await' || shape === 'error') await ship(id, handle);
  if (shape === 'empty') return new Response(null, { status: 204 });
  return shape === 'error' ? fail() : new Response(new Blob(['ab'], { type: 'text/csv' }));
}

const noted =
  <Rest extends unknown[], Result>(handler: (request: Request, ...rest: Rest) => Result) =>
  (request: Request, ...rest: Rest) => {
    request.signal.addEventListener('abort', () => console.log(`closed ${new URL(request.url).pathname}`));
    return handler(request, ...rest);
  };

function serveFetch(fetch: (request: Request) => Response | Promise<Response>): void {
  if (typeof Bun !== 'undefined') Bun.serve({ hostname, port, fetch: noted(fetch) });
  else if (typeof Deno !== 'undefined') Deno.serve({ hostname, port }, noted(fetch));
  else serve({ hostname, port, fetch: noted(fetch) });
}

if (framework === 'Express') serveExpress();
if (framework === 'Hono') {
  const app = new Hono();
  app.get(
    '/helper/:id',
    withLock(holdfast, lock, (handle, c) =>
      stream(c, async (body) => {
        for await (const chunk of chunks(c.req.param('id'), handle)) await body.write(chunk);
      }),
    ),
  );
  app.get(
    '/:shape/:id',
    withLock(holdfast, lock, (handle, c) => respond(handle, c.req.raw)),
  );
  serveFetch(app.fetch);
}
if (framework === 'Bun.serve')
  Bun?.serve({ hostname, port, routes: { '/:shape/:id': noted(withLock(holdfast, lock, respond)) } });
if (framework === 'Deno.serve') {
  const name = noted((request: Request): string => `work/${new URL(request.url).pathname.split('/')[2]}`);
  Deno?.serve({ hostname, port }, withLock(holdfast, { ...lock, name }, respond));
}
