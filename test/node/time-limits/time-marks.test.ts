import { describe, expect, it, onTestFinished } from 'vitest';
import type { BootTime } from '../../../src/platform/index.ts';
import { ProviderWorld } from '../../sim/world/provider-world.ts';

/** A cluster whose machine has a boot clock. */
class Machine extends ProviderWorld {
  /** What the boot clock shows at the virtual time 0. Undefined: the next runs neither read nor write marks. */
  boot: BootTime | undefined = { clockId: 'first', ms: 0 };

  override start(nodeId: string): void {
    super.start(nodeId);
    const { boot } = this;
    const sinceBoot = () => boot && { ...boot, ms: Math.floor((boot.ms + this.now) / 10) * 10 };
    Object.assign(this.cluster.clock(nodeId), { sinceBoot });
  }

  get disk() {
    const disk = this.cluster.disks.get('a');
    if (disk === undefined) throw new Error('no disk');
    return disk;
  }

  async takes(name: string, ttl = 60_000): Promise<boolean> {
    return (await this.settle(this.hosts.node('a').createLease(name, 'script').tryAcquire({ ttl }))) !== null;
  }

  async restartAfter(ms: number, meanwhile: () => void = () => undefined): Promise<void> {
    for (const nodeId of this.nodeIds) this.kill(nodeId);
    await this.advance(ms);
    meanwhile();
    for (const nodeId of this.nodeIds) this.start(nodeId);
    await this.until(() => this.areReady(), 30_000);
  }
}

/** A lease of a minute lasts for 66.7 s in the cluster, which allows for the clock of its holder. */
const afterLeaseMs = 70_000;

async function machine(nodeIds = ['a'], limits = {}): Promise<Machine> {
  const world = new Machine(nodeIds, { seed: 1, ttlMs: 10_000, limits });
  onTestFinished(() => world.close());
  await world.found();
  return world;
}

describe('a single node', () => {
  it('ends a lease and a kept result before its first request, if their time has passed since it was killed', async () => {
    const world = await machine();
    const flight = () => world.settle(world.hosts.node('a').singleFlight('rates', () => 'value', { keepFor: 60_000 }));
    await world.takes('lease');
    await flight();

    await world.restartAfter(afterLeaseMs);

    expect([(await flight()).ran, await world.takes('lease')]).toEqual([true, true]);
  });

  it('adds up the time between many short runs that start other limits, and does not end early', async () => {
    const world = await machine();
    await world.takes('lease');
    const takenAt = world.now;

    for (let run = 0; run < 30 && !(await world.takes('lease')); run += 1) {
      await world.takes(`other ${run}`);
      await world.restartAfter(5_000);
    }

    expect(world.now - takenAt).toBeGreaterThan(60_000);
    expect(world.now - takenAt).toBeLessThan(afterLeaseMs + 5_000);
  });

  it('counts no time by another clock, even if that shows more', async () => {
    const world = await machine();
    await world.takes('lease');
    world.boot = { clockId: 'second', ms: 1e7 };

    await world.restartAfter(1_000);

    expect(await world.takes('lease')).toBe(false);
  });

  it.each([
    ['in the log', {}],
    ['in a checkpoint', { checkpointEntries: 1, keptEntries: 100 }],
  ])('counts no time for a lease of a later run without marks, which is %s', async (_, limits) => {
    const world = await machine(['a'], limits);
    const { boot } = world;
    await world.takes('old');
    world.boot = undefined;
    await world.restartAfter(afterLeaseMs);
    await world.takes('young');
    await world.advance(300);
    world.boot = boot;

    await world.restartAfter(1_000);
    expect(await world.takes('young')).toBe(false);
    await world.restartAfter(1_000);
    expect(await world.takes('young')).toBe(false);
  });

  it('counts no time for an extension of a later run without marks', async () => {
    const world = await machine();
    const { boot } = world;
    await world.takes('lease');
    world.boot = undefined;
    await world.restartAfter(afterLeaseMs);
    await world.settle(world.hosts.node('a').createLease('lease', 'script').extend({ ttl: 30_000 }));
    world.boot = boot;

    await world.restartAfter(1_000);

    expect(await world.takes('lease')).toBe(false);
  });

  it('counts no time by a mark of another history, as after an earlier copy was put back', async () => {
    const world = await machine();
    const { image } = world.disk;
    for (let count = 0; count < 6; count += 1) await world.takes(`forgotten ${count}`);
    const { timeMark } = world.disk;
    await world.restartAfter(afterLeaseMs, () => world.disk.restore(image));
    await world.takes('young');
    for (let count = 0; count < 6; count += 1) await world.takes(`other ${count}`);

    await world.restartAfter(1_000, () => {
      world.disk.timeMark = timeMark;
    });

    expect(await world.takes('young')).toBe(false);
  });

  it('allows for the steps of the boot clock', async () => {
    const world = await machine();
    const flight = () => world.hosts.node('a').singleFlight('rates', () => 'value', { keepFor: 60_000 });
    await world.settle(flight());
    const { timeMark } = world.disk;
    if (timeMark === undefined) throw new Error('no mark');
    world.cluster.writeMs = () => 0;

    // The clock shows a minute more, but the mark may have been made just before a step.
    await world.restartAfter(timeMark.sinceBootMs - timeMark.changeAgeMs + 60_001 - world.now);

    expect((await world.settle(flight())).ran).toBe(false);
  });
});

it('three nodes leave no marks, and count no time in which all are stopped', async () => {
  const world = await machine(['a', 'b', 'c']);
  await world.takes('lease');

  await world.restartAfter(afterLeaseMs);

  expect([await world.takes('lease'), world.disk.timeMark]).toEqual([false, undefined]);
});
