import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient } from 'holdfast';
import { nowMs } from '../clock.ts';
import { summaryOf } from '../statistics.ts';
import { many } from './many.ts';
import type { Stage } from './stage.ts';

const fullTable = { leases: 200_000, holds: 100_000, registers: 100_000 };
const replicas = 50;
const holdsPerSession = 10_000;
const width = 1_000;

/** Time for the work that follows a step, such as a checkpoint. */
const afterMs = 1_000;

/** 30 characters, in no order. */
const nameOf = (prefix: string): string => `${prefix}/${randomUUID()}`.slice(0, 30);

/** Fills a table, and kills its leaders. */
export class TableSteps {
  readonly #stage: Stage;
  readonly #job: HoldfastClient;
  readonly #size: typeof fullTable;

  constructor(stage: Stage, job: HoldfastClient, percent: number) {
    const part = (count: number): number => (count * percent) / 100;
    this.#stage = stage;
    this.#job = job;
    this.#size = { leases: part(fullTable.leases), holds: part(fullTable.holds), registers: part(fullTable.registers) };
  }

  async fill(): Promise<void> {
    const stage = this.#stage;
    const { leases, holds, registers } = this.#size;
    // The first replicas also fill the node's memory of events, and let V8 compile its code.
    const first = 10;
    await stage.replicas.ask('add', { count: first, pairs: 1_700 });
    let heap = await stage.heap();
    const add = async (what: string, count: number, work: () => Promise<unknown>): Promise<void> => {
      if (count === 0) return;
      await work();
      const before = heap;
      heap = await stage.heap();
      stage.report(`heap for each ${what}`, 'KiB', (heap - before) / count / 1_024);
    };
    await add('replica', replicas - first, () => stage.replicas.ask('add', { count: replicas - first, pairs: 300 }));
    await add('hold', holds, () => stage.step('holds', () => this.#hold(holds)));
    await add('register', registers, () => stage.step('registers', () => this.#write(registers)));
    await add('lease', leases, () => stage.step('leases', () => this.#lease(leases)));
    stage.report('heap', 'MiB', heap / 2 ** 20);
  }

  /** Each killed leader is started again. */
  async killLeaders(kills: number): Promise<void> {
    const stage = this.#stage;
    const timesMs: number[] = [];
    for (let kill = 0; kill < kills; kill += 1) {
      await stage.grant();
      const leader = await stage.deployment.leader();
      await stage.step('new leader', async () => {
        const killedAt = nowMs();
        await leader.kill();
        timesMs.push((await stage.grant()) - killedAt);
        await pause(afterMs);
      });
      if (kill < kills - 1) await stage.restart(leader.name).then(() => stage.deployment.allCaughtUp());
    }
    stage.report('first grant after a kill', 'ms', summaryOf(timesMs).median);
  }

  async #hold(count: number): Promise<void> {
    for (let left = count; left > 0; left -= holdsPerSession) {
      const client = await this.#stage.connect();
      const hold = async (): Promise<number> => this.#stage.kept.push(await client.acquireLock(nameOf('held')));
      await many(Math.min(left, holdsPerSession), width, hold);
    }
  }

  async #lease(count: number): Promise<void> {
    await many(count, width, () => this.#job.createLease(nameOf('mail'), 'sent').tryAcquire({ ttl: 86_400_000 }));
  }

  async #write(count: number): Promise<void> {
    const guard = await this.#job.acquireLock('writer');
    await many(count, width, (at) => this.#job.createRegister(nameOf('state')).set(`${at}`, { guard }));
  }
}
