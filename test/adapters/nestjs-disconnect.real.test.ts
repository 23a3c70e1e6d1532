import { once } from 'node:events';
import { request as httpRequest, type Server, type ServerResponse } from 'node:http';
import { connect } from 'node:http2';
import { PassThrough } from 'node:stream';
import { Controller, Inject, Post, Res } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExpressAdapter } from '@nestjs/platform-express';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { HOLDFAST, HoldfastModule, WithLock, type WithLockOptions } from '../../src/adapters/nestjs/index.ts';
import type { HoldfastProvider } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';
import { latch } from './latch.ts';
import { decorate, moduleOf } from './nestjs-application.ts';

const platforms = {
  Express: () => new ExpressAdapter(),
  Fastify: () => new FastifyAdapter(),
  'Fastify with HTTP/2': () => new FastifyAdapter({ http2: true }),
};

/** A service whose lock is busy, and a controller whose routes call it in different ways. */
async function service(platform: keyof typeof platforms, options: WithLockOptions = { cancelOnDisconnect: true }) {
  const directory = temporaryDirectory({ removedBy: onTestFinished });
  const seen = { arrived: 0, closed: 0, runs: 0, errors: [] as unknown[] };
  const [work, delay] = [latch(), latch()];
  class Orders {
    async ship(): Promise<void> {
      seen.runs += 1;
      await work.opened;
    }
  }
  class Routes {
    readonly orders: Orders;
    constructor(orders: Orders) {
      this.orders = orders;
    }
    async now(): Promise<void> {
      await this.orders.ship().catch((error: unknown) => void seen.errors.push(error));
    }
    async late(): Promise<void> {
      seen.arrived += 1;
      await delay.opened;
      await this.now();
    }
    async nested(): Promise<void> {
      await this.now();
    }
    async feed(): Promise<PassThrough> {
      return new PassThrough();
    }
    async piped(response: ServerResponse): Promise<void> {
      seen.arrived += 1;
      await once(response, 'close');
      const feed = await this.feed();
      response.on('close', () => feed.destroy());
      seen.runs += 1;
    }
    background(): void {
      void this.now();
      void this.late();
    }
  }
  decorate(Orders.prototype, 'ship', WithLock('x', options));
  decorate(Routes.prototype, 'nested', WithLock('outer'));
  decorate(Routes.prototype, 'feed', WithLock('feed'));
  Res()(Routes.prototype, 'piped', 0);
  for (const path of ['now', 'late', 'nested', 'piped', 'background']) decorate(Routes.prototype, path, Post(path));
  Inject(Orders)(Routes, undefined, 0);
  Controller()(Routes);
  const imports = [HoldfastModule.forRoot({ ...quick, dataDir: directory.path })];
  const module = moduleOf({ imports, controllers: [Routes], providers: [Orders] });
  const app = await NestFactory.create(module, platforms[platform](), { logger: false });
  await app.listen(0, '127.0.0.1');
  const provider = app.get<HoldfastProvider>(HOLDFAST);
  const server: Server = app.getHttpServer();
  server.on('request', (_, response) => response.once('close', () => seen.closed++));
  const url = await app.getUrl();
  const session = platform.includes('HTTP/2') ? connect(url) : undefined;
  const post = (path: string): { destroy(): void } => {
    const headers = { 'content-type': 'application/json' };
    const sent =
      session?.request({ ...headers, ':method': 'POST', ':path': path }) ??
      httpRequest(url + path, { method: 'POST', headers, agent: false });
    sent.on('error', () => {}).end('{}');
    return sent;
  };
  onTestFinished(async () => {
    work.open();
    session?.destroy();
    await app.close();
  });
  const waiters = async (): Promise<number> => (await provider.inspect('x')).queue.length;
  const busy = await provider.acquireLock('x');
  return { provider, orders: app.get(Orders), seen, work, delay, post, waiters, busy };
}

describe.each(['Express', 'Fastify', 'Fastify with HTTP/2'] as const)('on %s', (platform) => {
  it('cancelOnDisconnect ends the wait of a caller that leaves, but not a method that has begun', async () => {
    const { provider, seen, post, waiters, busy } = await service(platform);
    const [leaving, staying] = [post('/now'), post('/now')];
    await expect.poll(waiters).toBe(2);

    leaving.destroy();
    await expect.poll(waiters).toBe(1);
    await busy.release();
    await expect.poll(() => seen.runs).toBe(1);
    staying.destroy();

    await expect.poll(() => seen.closed).toBe(2);
    expect(await provider.tryAcquireLock('x')).toBeNull();
    expect(seen.errors).toMatchObject([{ code: 'CANCELLED', statusCode: 503 }]);
  });

  it('cancelOnDisconnect begins no wait for a caller that has left before the call', async () => {
    const { seen, delay, post } = await service(platform);
    const leaving = post('/late');
    await expect.poll(() => seen.arrived).toBe(1);
    leaving.destroy();
    await expect.poll(() => seen.closed).toBe(1);

    delay.open();

    await expect.poll(() => seen.errors).toMatchObject([{ code: 'CANCELLED' }]);
  });

  it('cancelOnDisconnect spares the calls that a request leaves running after its answer', async () => {
    const { seen, work, delay, post, busy } = await service(platform);
    post('/background');
    await expect.poll(() => seen.closed).toBe(1);

    delay.open();
    work.open();
    await busy.release();

    await expect.poll(() => seen.runs).toBe(2);
  });

  it.each([
    ['under another lock', '/nested', { cancelOnDisconnect: true }],
    ['without cancelOnDisconnect', '/now', {}],
  ])('a method %s runs for a caller that has left', async (_, path, options) => {
    const { seen, post, waiters, busy } = await service(platform, options);
    const leaving = post(path);
    await expect.poll(waiters).toBe(1);

    leaving.destroy();
    await expect.poll(() => seen.closed).toBe(1);
    await busy.release();

    await expect.poll(() => seen.runs).toBe(1);
  });
});

it('whoever sends a lazy result hears of a caller that has left before it was made', async () => {
  const { provider, seen, post } = await service('Express', {});
  const leaving = post('/piped');
  await expect.poll(() => seen.arrived).toBe(1);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());

  leaving.destroy();

  while (seen.runs === 0) await provider.inspect('feed');
  await provider.createLock('feed').use(() => undefined);
  expect(vi.getTimerCount()).toBe(0);
});

it('a method with cancelOnDisconnect also runs outside of a request', async () => {
  const { orders, seen, work, busy } = await service('Express');
  work.open();

  await Promise.all([orders.ship(), busy.release()]);

  expect(seen.runs).toBe(1);
});

it('cancelOnDisconnect of WithLock must be a boolean', () => {
  // @ts-expect-error
  expect(() => WithLock('x', { cancelOnDisconnect: 1 })).toThrow('cancelOnDisconnect must be true or false');
});
