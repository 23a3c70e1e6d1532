import { once } from 'node:events';
import { Injectable, type ModuleMetadata, Scope } from '@nestjs/common';
import { HttpAdapterHost, NestFactory } from '@nestjs/core';
import { Cron, ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { CronTime } from 'cron';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { HOLDFAST, HoldfastModule, OncePerTick, OnLeader, WithLock } from '../../src/adapters/nestjs/index.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';
import { latch } from './latch.ts';
import { decorate, moduleOf, recordingLogger } from './nestjs-application.ts';

afterEach(() => void vi.useRealTimers());

async function started({ imports = [], providers = [] }: ModuleMetadata) {
  const directory = temporaryDirectory({ removedBy: onTestFinished });
  const holdfast = HoldfastModule.forRoot({ ...quick, dataDir: directory.path });
  const { logger, log } = recordingLogger();
  const root = moduleOf({ imports: [ScheduleModule.forRoot(), holdfast, ...imports], providers });
  const app = await NestFactory.createApplicationContext(root, { logger });
  const node: HoldfastNode = app.get(HOLDFAST);
  return { app, node, log };
}

/** So rare that the scheduler will hardly call a job during a test. */
const yearly = '17 3 1 1 *';

it('leaders and jobs end before other modules shut down, and can take free locks until then', async () => {
  const events: string[] = [];
  const [leads, works, stopped] = [latch(), latch(), latch()];
  class Database {
    onApplicationShutdown(): void {
      events.push('database');
    }
  }
  class Jobs {
    async lead(_leadership: unknown, stop: AbortSignal): Promise<void> {
      leads.open();
      await once(stop, 'abort');
      events.push('leader');
      stopped.open();
    }
    async report(): Promise<void> {
      works.open();
      await stopped.opened;
      await this.book();
    }
    async book(): Promise<void> {
      events.push('job');
    }
  }
  decorate(Jobs.prototype, 'lead', OnLeader('scheduler'));
  decorate(Jobs.prototype, 'report', Cron(yearly), OncePerTick('report', { at: 'start' }));
  decorate(Jobs.prototype, 'book', WithLock('ledger'));
  const { app } = await started({ imports: [moduleOf({ providers: [Database] })], providers: [Jobs] });
  const report = app.get(Jobs).report();
  await Promise.all([leads.opened, works.opened]);

  await Promise.all([app.close(), report]);

  expect(events).toEqual(['leader', 'job', 'database']);
});

it('calls that wait for a lock do not block the shutdown, also with a signal of their own', async () => {
  const { signal } = new AbortController();
  const closing = latch();
  class Jobs {
    async book(): Promise<void> {}
    async report(): Promise<void> {}
  }
  decorate(Jobs.prototype, 'book', WithLock('busy', { signal }));
  decorate(Jobs.prototype, 'report', Cron(yearly), OncePerTick('busy', { at: 'end', signal }));
  const { app, node } = await started({ providers: [Jobs] });
  await node.acquireLock('busy');
  const booking = app
    .get(Jobs)
    .book()
    .catch((error: unknown) => error);
  void app.get(Jobs).report().then(closing.open);
  await expect.poll(async () => (await node.inspect('busy')).waiting).toBe(2);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });

  const closed = app.close();
  await closing.opened;
  await vi.advanceTimersByTimeAsync(2_000);

  expect(await booking).toMatchObject({ code: 'SHUTTING_DOWN', statusCode: 503 });
  await closed;
});

it('a method that holds a lock waits longer for its second one during the shutdown', async () => {
  const closing = latch();
  class Orders {
    ship(): Promise<string> {
      return this.book();
    }
    async book(): Promise<string> {
      return 'booked';
    }
    async report(): Promise<void> {}
  }
  decorate(Orders.prototype, 'ship', WithLock('stock'));
  decorate(Orders.prototype, 'book', WithLock('busy'));
  decorate(Orders.prototype, 'report', Cron(yearly), OncePerTick('busy', { at: 'end' }));
  const { app, node } = await started({ providers: [Orders] });
  const rival = await node.acquireLock('busy');
  const shipping = app.get(Orders).ship();
  void app.get(Orders).report().then(closing.open);
  await expect.poll(async () => (await node.inspect('busy')).waiting).toBe(2);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });

  const closed = app.close();
  await closing.opened;
  await vi.advanceTimersByTimeAsync(5_000);
  await rival.release();

  expect(await shipping).toBe('booked');
  await closed;
});

it.each([Scope.REQUEST, Scope.TRANSIENT])(
  'a provider that Nest has not built does not lead: scope %i',
  async (scope) => {
    class Scheduler {
      lead(): void {}
    }
    decorate(Scheduler.prototype, 'lead', OnLeader('scheduler'));
    Injectable({ scope })(Scheduler);

    const { app, node, log } = await started({ providers: [Scheduler] });

    expect(log).toEqual([expect.stringContaining('Scheduler.lead does not campaign for scheduler')]);
    expect((await node.list()).locks).toEqual([]);
    await app.close();
  },
);

it('a manual call of a job runs its latest slot, and warns if that is done', async () => {
  class Jobs {
    async report(): Promise<string> {
      return 'written';
    }
  }
  decorate(Jobs.prototype, 'report', Cron(yearly), OncePerTick('report', { at: 'end' }));
  const { app, log } = await started({ providers: [Jobs] });

  expect([await app.get(Jobs).report(), await app.get(Jobs).report()]).toEqual(['written', undefined]);
  expect(log).toEqual([expect.stringContaining('report(): a manual call')]);
  await app.close();
});

it('after setTime, a job with a name follows its new times, and one without is told to get a name', async () => {
  class Jobs {
    async named(): Promise<string> {
      return 'written';
    }
    async unnamed(): Promise<void> {}
  }
  decorate(Jobs.prototype, 'named', Cron(yearly, { name: 'named' }), OncePerTick('named', { at: 'end' }));
  decorate(Jobs.prototype, 'unnamed', Cron(yearly), OncePerTick('unnamed', { at: 'end' }));
  const { app } = await started({ providers: [Jobs] });
  await app.get(Jobs).named();

  for (const job of app.get(SchedulerRegistry).getCronJobs().values()) job.setTime(new CronTime('17 3 2 1 *'));

  expect(await app.get(Jobs).named()).toBe('written');
  await expect(app.get(Jobs).unnamed()).rejects.toThrow('if setTime changes its times, give it a name');
  await app.close();
});

it.each([
  ['only reply', { reply: () => undefined }],
  ['no use', { getType: (): string => 'express' }],
  ['no instance', { getType: (): string => 'fastify', getInstance: (): void => undefined }],
  ['no adapter', undefined],
])('an application starts whose HttpAdapterHost is a stub with %s', async (_, httpAdapter) => {
  using directory = temporaryDirectory();
  const root = moduleOf({ imports: [HoldfastModule.forRoot({ ...quick, dataDir: directory.path })] });
  const app = await NestFactory.create(root, { logger: false, abortOnError: false });
  Object.defineProperty(app.get(HttpAdapterHost), 'httpAdapter', { value: httpAdapter });

  await expect(app.init().finally(() => app.close())).resolves.toBeDefined();
});
