import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { Injectable } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { BackendError, DataDirInUseError, Holdfast, LockLostError, TimeoutError } from 'holdfast';
import { currentLock, HOLDFAST, HoldfastModule, WithLock } from 'holdfast/nestjs';
import { createTestCluster } from 'holdfast/testing';

const { exports: entries, version } = require('holdfast/package.json');
const folder = mkdtempSync(join(tmpdir(), 'holdfast-jest-'));

jest.setTimeout(60_000);
afterAll(() => rmSync(folder, { recursive: true }));

@Injectable()
class Orders {
  @WithLock('orders/:id')
  async ship(id: string): Promise<readonly unknown[]> {
    return [id, currentLock()?.name];
  }
}

it('loads every entry', () => {
  for (const path of Object.keys(entries)) expect(Object.keys(require(`holdfast${path.slice(1)}`))).not.toEqual([]);
});

it('opens a node, connects a client to it, and opens the node again', async () => {
  const options = { dataDir: join(folder, 'node'), listen: '127.0.0.1:0' };
  const node = await Holdfast.open(options);
  const client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });

  const first = await client.acquireLock('x');
  await expect(node.acquireLock('x', { timeout: 50 })).rejects.toBeInstanceOf(TimeoutError);
  expect(node.metrics()).toContain(`version="${version}"`);
  await client.close();
  await node.close();
  const reopened = await Holdfast.open(options);

  expect((await reopened.acquireLock('x')).fencingToken).toBeGreaterThan(first.fencingToken);
  await reopened.close();
});

it('keeps locks through a block with threads, and loses them when a thread ends, also with fake timers', async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'performance'] });
  const sent = jest.spyOn(Worker.prototype, 'postMessage');
  const inThread = { thread: true, sessionTtl: 5_000, maxEventLoopBlock: 60_000 };
  const options = { dataDir: join(folder, 'thread'), listen: '127.0.0.1:0' };
  const node = await Holdfast.open({ ...options, ...inThread });
  const client = await Holdfast.connect({ endpoints: [node.status().members[0].address], ...inThread });
  const [own, remote] = [await node.acquireLock('x'), await client.acquireLock('y')];

  const until = performance.now() + 1.1 * inThread.sessionTtl;
  while (performance.now() < until) {
    expect([own.isHeld, remote.isHeld]).toEqual([true, true]);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  }
  expect(node.metrics()).toMatch(/^holdfast_cluster_holds\b.* 2$/m);
  await expect(client.acquireLock('x', { timeout: 50 })).rejects.toBeInstanceOf(TimeoutError);
  await expect(Holdfast.open({ ...options, ...inThread })).rejects.toBeInstanceOf(DataDirInUseError);
  await client.close();
  await (sent.mock.contexts[0] as Worker).terminate();

  expect(await node.whenFailed()).toBeInstanceOf(BackendError);
  expect(own.isHeld).toBe(false);
  await node.close();
  await (await Holdfast.open(options)).close();
  sent.mockRestore();
  jest.useRealTimers();
});

it('loses a lock in a test cluster, also with fake timers', async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick'] });
  const cluster = await createTestCluster();
  const handle = await cluster.client('reporter').acquireLock('report');

  cluster.isolate('reporter');
  await cluster.until(() => handle.signal.aborted);

  expect(handle.signal.reason).toBeInstanceOf(LockLostError);
  await cluster.close();
  jest.useRealTimers();
});

it('runs a locked method with the NestJS module', async () => {
  const imports = [HoldfastModule.forRoot({ dataDir: join(folder, 'nest') })];
  const app = await Test.createTestingModule({ imports, providers: [Orders] }).compile();
  await app.init();

  expect(await app.get(Orders).ship('7')).toEqual(['7', 'orders/7']);
  await app.close();
});

it('runs a locked method with a test cluster in place of the module', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  const providers = [Orders, { provide: HOLDFAST, useValue: cluster.node('a') }];
  const app = await Test.createTestingModule({ providers }).compile();

  expect(await app.get(Orders).ship('8')).toEqual(['8', 'orders/8']);
  await cluster.close();
});
