import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient } from 'holdfast';
import { nowMs, sleepUntil, until } from '../clock.ts';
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

/** Fills a table, and takes the steps whose cost could depend on its size. */
export class TableSteps {
  readonly #stage: Stage;
  readonly #job: HoldfastClient;
  readonly #size: typeof fullTable;
  #msPerLease = 0;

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
    await add('lease', leases, () => this.lease('leases', leases));
    stage.report('heap', 'MiB', heap / 2 ** 20);
  }

  async lease(step: string, count: number): Promise<void> {
    const take = (ttl: number): Promise<unknown> => this.#job.createLease(nameOf('mail'), 'sent').tryAcquire({ ttl });
    this.#msPerLease = (await this.#stage.step(step, () => many(count, width, () => take(86_400_000)))) / count;
    // A short lease makes a time record due after a second.
    await this.#stage.step(`time record after ${step}`, () => take(1_200).then(() => pause(1_000 + afterMs)));
  }

  async backUp(): Promise<void> {
    const leader = await this.#stage.deployment.leader();
    await this.#stage.step('backup by the leader', () => leader.ask('backUp', {}));
    await this.#stage.step('backup by a client', async () => {
      let lines = 0;
      for await (const _ of this.#job.backup()) lines += 1;
      if (lines < this.#size.leases + this.#size.registers) throw new Error(`the backup has only ${lines} lines`);
    });
  }

  async list(): Promise<void> {
    await this.#stage.step('pages of list', () => many(10, 1, (at) => this.#job.list({ after: `mail/${at}` })));
  }

  async transfer(): Promise<void> {
    const leader = await this.#stage.deployment.leader();
    // Without a name, the leader stays if the others are throttled.
    const successor = this.#stage.deployment.living.find((node) => node !== leader)?.name;
    // A throttled successor declines while it counts as sick.
    const isAccepted = (): Promise<boolean> =>
      this.#job.transferLeader(successor).then(
        () => true,
        () => pause(500, false),
      );
    await this.#stage.step('transfer', () => until('a transfer', isAccepted).then(() => pause(afterMs)));
  }

  /** A quarter as many leases again, which is what the quota has left. */
  async expire(): Promise<void> {
    const count = this.#size.leases / 4;
    const endMs = nowMs() + 1.5 * count * this.#msPerLease + afterMs;
    await many(count, width, () => {
      const expireAfter = Math.max(500, Math.round(endMs - nowMs()));
      return this.#job.createLease(nameOf('brief'), 'sent').tryAcquire({ expireAfter });
    });
    await sleepUntil(endMs - 100);
    const areGone = async (): Promise<boolean> =>
      (await this.#job.list({ prefix: 'brief/', limit: 1 })).locks.length === 0;
    await this.#stage.step('expiry', () => until('the leases to expire', () => pause(500).then(areGone)));
  }

  async endSession(): Promise<void> {
    const client = await this.#stage.connect();
    await many(holdsPerSession, width, () => client.acquireLock(nameOf('large')));
    await this.#stage.step('end of a session', () => client.close());
  }

  /** Each killed leader is started again. The first has missed so much that it needs a snapshot, if `hasSnapshot`. */
  async killLeaders(kills: number, hasSnapshot: boolean): Promise<void> {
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
      if (kill === 0 && hasSnapshot) await this.#returnBySnapshot(leader.name);
      else if (kill < kills - 1) await stage.restart(leader.name).then(() => stage.deployment.allCaughtUp());
    }
    stage.report('first grant after a kill', 'ms', summaryOf(timesMs).median);
  }

  async #returnBySnapshot(nodeId: string): Promise<void> {
    const stage = this.#stage;
    const pair = (): Promise<unknown> => this.#job.createLock(nameOf('pair')).use(() => undefined);
    // Enough entries to leave the node behind, and then enough changed rows for a checkpoint.
    await many(300, 1, pair);
    await stage.step('checkpoint', () => this.#hold(2 * holdsPerSession).then(() => pause(afterMs)));
    await stage.step('snapshot', async () => {
      const node = await stage.restart(nodeId);
      await until('a snapshot', async () => ((await node.ask('status', {})).snapshots ?? 0) > 0, 120_000);
    });
  }

  async #hold(count: number): Promise<void> {
    for (let left = count; left > 0; left -= holdsPerSession) {
      const client = await this.#stage.connect();
      const hold = async (): Promise<number> => this.#stage.kept.push(await client.acquireLock(nameOf('held')));
      await many(Math.min(left, holdsPerSession), width, hold);
    }
  }

  async #write(count: number): Promise<void> {
    const guard = await this.#job.acquireLock('writer');
    await many(count, width, (at) => this.#job.createRegister(nameOf('state')).set(`${at}`, { guard }));
  }
}
