import { Logger, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { Cron, ScheduleModule } from '@nestjs/schedule';
import { CronJob } from 'cron';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { scheduledTimeOf } from '../../src/adapters/nestjs/cron-slot.ts';
import { currentLock, HOLDFAST, HoldfastModule, OncePerTick, WithLock } from '../../src/adapters/nestjs/index.ts';
import { parameterNames } from '../../src/adapters/nestjs/parameter-names.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';
import { decorate } from './nestjs-application.ts';

let directory: TemporaryDirectory;
beforeEach(() => {
  directory = temporaryDirectory();
});
afterEach(() => directory.remove());

async function applicationWith(provider: new () => object) {
  class App {}
  const options = { ...quick, dataDir: directory.path };
  const holdfast = HoldfastModule.forRootAsync({ useFactory: async () => options });
  Module({ imports: [ScheduleModule.forRoot(), holdfast], providers: [provider] })(App);
  return NestFactory.createApplicationContext(App, { logger: false });
}

describe('a method with a lock', () => {
  it('takes the lock name from a parameter, a field or a function, and can access the handle', async () => {
    class Invoices {
      byParameter(_amount: number, id: string) {
        return [id, currentLock()?.name];
      }
      byField(invoice: { readonly id: number }) {
        return [invoice.id, currentLock()?.name];
      }
      byFunction(id: number) {
        return [id, currentLock()?.name];
      }
    }
    decorate(Invoices.prototype, 'byParameter', WithLock('invoices/:id'));
    decorate(Invoices.prototype, 'byField', WithLock('invoices/:invoice.id/pay', { timeout: 5_000 }));
    decorate(
      Invoices.prototype,
      'byFunction',
      WithLock((id: number) => `invoice:${id + 1}`),
    );
    const app = await applicationWith(Invoices);
    const invoices = app.get(Invoices);

    expect(
      await Promise.all([invoices.byParameter(5, '7'), invoices.byField({ id: 8 }), invoices.byFunction(9)]),
    ).toEqual([
      ['7', 'invoices/7'],
      [8, 'invoices/8/pay'],
      [9, 'invoice:10'],
    ]);
    const missing: unknown = undefined;
    await expect(Reflect.apply(invoices.byParameter, invoices, [5, missing])).rejects.toThrow(
      'the lock name "invoices/:id" needs a text or number for :id, not undefined',
    );
    await app.close();
    await expect(new Invoices().byParameter(5, '7')).rejects.toThrow('needs an instance that Nest has made');
  });

  it('must be a method: the decorator throws without one', () => {
    const broken = (): unknown => Reflect.apply(WithLock('x'), undefined, [class {}, undefined, undefined]);

    expect(broken).toThrow('@WithLock is for methods, and needs the compiler option experimentalDecorators');
  });
});

describe('a scheduled method', () => {
  it('runs once for each tick, whatever the order of the decorators', async () => {
    const ran = { above: 0, below: 0 };
    class Jobs {
      above() {
        ran.above += 1;
      }
      below() {
        ran.below += 1;
      }
    }
    decorate(Jobs.prototype, 'above', Cron('* * * * * *'), OncePerTick('above', { at: 'end' }));
    decorate(Jobs.prototype, 'below', OncePerTick('below', { at: 'end' }), Cron('* * * * * *', { name: 'below' }));
    const app = await applicationWith(Jobs);
    const node: HoldfastNode = app.get(HOLDFAST);
    const slotsOf = async (name: string): Promise<readonly number[]> => {
      const entry = await node.createRegister(name).get();
      return entry?.value.split(',').map((slot) => Number.parseInt(slot, 36)) ?? [];
    };
    const counts = async (): Promise<readonly number[]> => [
      (await slotsOf('above')).length,
      (await slotsOf('below')).length,
    ];
    await expect.poll(counts).not.toContain(0);

    expect((await slotsOf('above')).filter((slot) => slot % 1_000 !== 0)).toEqual([]);
    expect(Math.min(ran.above, ran.below)).toBeGreaterThan(0);
    await app.close();
  });

  it('gets the latest time of its schedule, also in other time zones', () => {
    const timeOf = (
      cronTime: string,
      more: { readonly timeZone?: string; readonly utcOffset?: number },
      now: string,
    ) => {
      const method = (): undefined => undefined;
      Reflect.defineMetadata('SCHEDULE_CRON_OPTIONS', { cronTime, ...more }, method);
      const job: CronJob = Reflect.apply(CronJob.from, CronJob, [{ cronTime, onTick: method, ...more }]);
      const registry = { getCronJobs: () => new Map([['x', job]]) };
      return new Date(scheduledTimeOf(method, registry, Date.parse(now))).toISOString();
    };

    expect(timeOf('0 3 * * *', { timeZone: 'UTC' }, '2026-11-14T03:00:00.000Z')).toBe('2026-11-14T03:00:00.000Z');
    expect(timeOf('0 3 * * *', { timeZone: 'UTC' }, '2026-11-14T02:59:59.999Z')).toBe('2026-11-13T03:00:00.000Z');
    expect(timeOf('0 3 * * *', { timeZone: 'Europe/Berlin' }, '2026-11-14T02:00:00.020Z')).toBe(
      '2026-11-14T02:00:00.000Z',
    );
    expect(timeOf('0 3 * * *', { utcOffset: 330 }, '2026-11-14T00:00:00Z')).toBe('2026-11-13T21:30:00.000Z');
    expect(timeOf('0 0 29 2 *', { timeZone: 'UTC' }, '2026-11-14T00:00:00Z')).toBe('2024-02-29T00:00:00.000Z');
    expect(timeOf('*/10 * * * * *', { timeZone: 'UTC' }, '2026-11-14T00:00:19Z')).toBe('2026-11-14T00:00:10.000Z');
  });

  it('must have a schedule', () => {
    expect(() => scheduledTimeOf(() => undefined, undefined, 0)).toThrow('@OncePerTick is for methods with @Cron');
  });
});

it('an application without shutdown hooks is warned once', async () => {
  const warn = vi.spyOn(Logger.prototype, 'warn').mockImplementation(() => undefined);
  const listeners = ['SIGTERM', 'SIGINT'].map((signal) => [signal, process.listeners(signal as 'SIGTERM')] as const);
  for (const [signal] of listeners) process.removeAllListeners(signal);
  const app = await applicationWith(class {});
  await expect
    .poll(() => warn.mock.calls)
    .toEqual([['call app.enableShutdownHooks(), or a stopped process keeps its locks until its session expires']]);
  for (const [signal, known] of listeners) for (const listener of known) process.on(signal, listener);
  warn.mockRestore();
  await app.close();
});

it('parameters are read from the source of a method', () => {
  const method = (_one: unknown, _two = [1, ')'], { three }: { three: number } = { three: 3 }, ..._rest: unknown[]) =>
    three;

  expect(parameterNames(method)).toEqual(['_one', '_two', '', '']);
});

it('a job is found although it does not name the local time zone, as with NestJS 10', () => {
  class Jobs {
    report() {
      return undefined;
    }
  }
  decorate(Jobs.prototype, 'report', Cron('0 3 * * *'));
  const job = new CronJob('0 3 * * *', () => undefined);
  Reflect.deleteProperty(job.cronTime, 'timeZone');
  const registry = { getCronJobs: () => new Map([['any', job]]) };
  const scheduled = new Date(2026, 5, 5, 3).getTime();

  expect(scheduledTimeOf(Jobs.prototype.report, registry, scheduled + 5)).toBe(scheduled);
});
