import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter } from '@nestjs/platform-fastify';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { uiHandler } from '../../src/dashboard/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

it('the dashboard works behind Nest on Fastify, including operator actions', async () => {
  class App {}
  Module({})(App);
  const app = await NestFactory.create(App, new FastifyAdapter(), { logger: false });
  app.use('/locks', uiHandler(cluster.node('a'), { operate: true, hosts: [] }));
  await app.listen(0, '127.0.0.1');
  const url = (await app.getUrl()).replace('[::1]', '127.0.0.1');
  const { fencingToken } = await cluster.node('b').acquireLock('x');

  const page = await fetch(`${url}/locks/`);
  const released = await fetch(`${url}/locks/operate/release`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', origin: url },
    body: JSON.stringify({ name: 'x', token: fencingToken, actor: 'ann', reason: 'it hangs' }),
  });

  expect([page.status, await page.text()]).toEqual([200, expect.stringContaining('<html')]);
  expect([released.status, await released.json()]).toEqual([200, { text: expect.stringContaining('Released') }]);
  await app.close();
});
