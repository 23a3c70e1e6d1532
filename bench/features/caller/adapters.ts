import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Cron } from 'croner';
import Fastify from 'fastify';
import type { HoldfastClient, HoldfastNode, HoldfastProvider } from 'holdfast';
import * as croner from 'holdfast/croner';
import * as expressAdapter from 'holdfast/express';
import { holdfastPlugin } from 'holdfast/fastify';
import * as fetchAdapter from 'holdfast/fetch';
import { currentLock, HOLDFAST, WithLock } from 'holdfast/nestjs';
import * as nodeCron from 'holdfast/node-cron';
import { send } from './http.ts';
import { type Row, type Rows, withNewNames } from './row.ts';

// Each adapter, beside the same route or method with a bare `use`. All answer the name of the lock that they held.

type ExpressHandler = (
  request: IncomingMessage & { readonly params: { readonly id: string } },
  response: ServerResponse,
  next: (error?: unknown) => void,
) => unknown;

/** Express has no types of its own. */
const express: () => RequestListener & { post(path: string, handler: ExpressHandler): void } = createRequire(
  import.meta.url,
)('express');

const template = 'ledger/:id';

const bareUse = (provider: HoldfastProvider, id: string): Promise<string> =>
  provider.createLock(`ledger/${id}`).use(({ name }) => name);

const rowOf = (call: (id: string) => Promise<string | undefined>): Row =>
  withNewNames(async (name) => {
    const id = name.replaceAll('/', '.');
    assert.equal(await call(id), `ledger/${id}`);
  });

function routeRows(socketPath: string): Rows {
  const post = (route: string): Row =>
    rowOf((id) => send({ socketPath, method: 'POST', path: `/${route}/${id}` }, 200));
  return { 'a plain pair': post('bare'), 'the adapter': post('adapted') };
}

export async function expressRows(provider: HoldfastProvider, folder: string): Promise<Rows> {
  const socketPath = join(folder, 'express.sock');
  const app = express();
  app.post('/bare/:id', async ({ params }, response) => void response.end(await bareUse(provider, params.id)));
  app.post(
    '/adapted/:id',
    expressAdapter.withLock(provider, template, ({ name }, _request, response) => void response.end(name)),
  );
  await once(createServer(app).listen(socketPath), 'listening');
  return routeRows(socketPath);
}

export async function fastifyRows(provider: HoldfastClient | HoldfastNode, folder: string): Promise<Rows> {
  const path = join(folder, 'fastify.sock');
  const app = Fastify();
  await app.register(holdfastPlugin, { provider });
  app.post<{ Params: { id: string } }>('/bare/:id', ({ params }) => bareUse(provider, params.id));
  app.post('/adapted/:id', { config: { lock: template } }, async (request) => request.lock?.name);
  await app.listen({ path });
  return routeRows(path);
}

export function fetchRows(provider: HoldfastProvider): Rows {
  type Handler = (request: Request, context: { readonly params: { readonly id: string } }) => Promise<Response>;
  const bare: Handler = async (_request, { params }) => new Response(await bareUse(provider, params.id));
  const adapted: Handler = fetchAdapter.withLock(provider, template, ({ name }) => new Response(name));
  const call = (handler: Handler): Row =>
    rowOf(async (id) => (await handler(new Request(`http://localhost/ledger/${id}`), { params: { id } })).text());
  return { 'a plain pair': call(bare), 'the adapter': call(adapted) };
}

/** Node.js does not run decorators, so they are called as functions. */
export async function nestRows(provider: HoldfastProvider): Promise<Rows> {
  class Ledger {
    async settle(id: string): Promise<string | undefined> {
      return id === '' ? undefined : currentLock()?.name;
    }
  }
  Object.defineProperty(
    Ledger.prototype,
    'settle',
    Reflect.decorate(
      [WithLock(template)],
      Ledger.prototype,
      'settle',
      Object.getOwnPropertyDescriptor(Ledger.prototype, 'settle'),
    ),
  );
  class Application {}
  Module({ providers: [Ledger, { provide: HOLDFAST, useValue: provider }] })(Application);
  const ledger = (await NestFactory.createApplicationContext(Application, { logger: false })).get(Ledger);
  return { 'a plain pair': rowOf((id) => bareUse(provider, id)), 'the adapter': rowOf((id) => ledger.settle(id)) };
}

/** The jobs are called as their schedulers call them, without waiting for a time. */
export function cronRows(provider: HoldfastProvider): Rows {
  const schedule = new Cron('30 4 * * *');
  const date = new Date('2026-06-15T04:30:00Z');
  const options = { at: 'end' } as const;
  const work = (): string => 'done';
  const job = (run: (name: string) => Promise<unknown>): Row =>
    withNewNames(async (name) => assert.deepEqual(await run(name), { ran: true, value: 'done' }));
  return {
    'a plain pair': rowOf((id) => bareUse(provider, id)),
    'a bare oncePerTick': job((name) => provider.oncePerTick(name, date, work, options)),
    'a job of node-cron': job((name) => nodeCron.oncePerTick(provider, name, work, options)({ date })),
    'a job of croner': job((name) => croner.oncePerTick(provider, name, work, options)(schedule)),
  };
}
