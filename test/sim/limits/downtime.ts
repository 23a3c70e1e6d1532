import { type BootTime, bootClockStepMs } from '../../../src/platform/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { TimeMark } from '../../../storage/index.ts';
import type { Coverage } from '../coverage.ts';
import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { assertRule } from '../violation.ts';
import { runWorld } from '../world/run-world.ts';
import { ClusterWatch } from './cluster-watch.ts';
import type { LimitConditions } from './conditions.ts';
import { DowntimeOracle } from './downtime-oracle.ts';
import { LimitWorld } from './limit-world.ts';

/** What can happen between two runs. Each makes it uncertain how much time has passed. */
const doubts = ['reboots', 'namespaces', 'runs without marks', 'lost marks'] as const;

const faults = [...doubts, 'clocks', 'suspends', 'snapshots', 'slow disks'];

const runCount = 40;

const coverage: Coverage = {
  seedsMin: 40,
  frequent: [
    ...['maxHold', 'lockDelay', 'keepFor', 'lease'].map((kind) => `${kind} ends by counted downtime`),
    ...doubts.map((doubt) => `limits that outlive ${doubt}`),
    'lease ends after an extension',
    'session ends',
    'kills',
    'kills during a start',
    'stops',
    'steps of the time of day',
    'suspends',
  ],
  rare: [],
};

export const downtimeLayer: Layer = { name: 'downtime', faults, coverage, run: simulateDowntime };

/** A single node runs again and again for a short time, as in a script. Its time limits must count the time in between. */
export function simulateDowntime(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const stream = new RandomStream(seed, 'conditions');
  const drawn = faults.filter((fault) => stream.chance(0.5) && options.without?.includes(fault) !== true);
  const conditions: LimitConditions = {
    seed,
    faults: drawn.includes('snapshots') ? ['snapshots'] : [],
    rates: { a: 1 },
    ttlMs: 4_000,
    limitMsMin: 2_000,
    limitMsMax: stream.pick([10_000, 60_000]),
    faultsMs: 0,
  };
  const world = new LimitWorld(conditions);
  const run = { layer: 'downtime', options, conditions: { ...conditions, faults: drawn } };
  return runWorld(world, run, () => new ShortRuns(world, drawn).run());
}

class ShortRuns {
  readonly #world: LimitWorld;
  readonly #faults: readonly string[];
  readonly #stream: RandomStream;
  readonly #watch: ClusterWatch;
  readonly #oracle: DowntimeOracle;
  /** What the boot clock of the machine shows at the virtual time 0. */
  #boot: BootTime = { clockId: 'first', ms: 0 };
  /** False: a release that neither reads nor writes marks. */
  #hasMarks = true;
  readonly #formerMarks: (TimeMark | undefined)[] = [];

  constructor(world: LimitWorld, drawn: readonly string[]) {
    const { cluster } = world;
    this.#world = world;
    this.#faults = drawn;
    this.#stream = world.stream('short runs');
    this.#watch = new ClusterWatch(world, { countsDowntime: true });
    this.#oracle = new DowntimeOracle(world, this.#watch.limits);
    const start = cluster.start.bind(cluster);
    cluster.start = (nodeId) => {
      const runtime = start(nodeId);
      if (this.#hasMarks) Object.assign(cluster.clock(nodeId), { sinceBoot: () => this.#sinceBoot() });
      return runtime;
    };
  }

  async run(): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    await world.found();
    for (let number = 1; number <= runCount; number += 1) {
      if (world.areReady()) await this.#work(number);
      await this.#end();
      await world.advance(stream.logUniform(5, 2 * world.conditions.limitMsMax));
      this.#prepareStart(number);
      await this.#start(number < runCount && stream.chance(0.1));
    }
    await world.expectNone('T6', 4 * world.conditions.limitMsMax, () => this.#watch.limits.running);
  }

  #sinceBoot(): BootTime {
    const { clockId, ms } = this.#boot;
    return { clockId, ms: Math.floor((ms + this.#world.now) / bootClockStepMs) * bootClockStepMs };
  }

  #strikes(fault: string, chance: number): boolean {
    return this.#stream.chance(chance) && this.#faults.includes(fault);
  }

  /** The run may end in the middle of any call. */
  async #work(number: number): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    if (stream.chance(0.15)) this.#holdRemotely(`client-${number}`);
    for (let count = stream.int(0, 3); count > 0; count -= 1) {
      const call = this.#call(`${stream.int(1, 3)}`);
      world.spawn(() => world.call('a', 'a call', call));
      await world.advance(stream.logUniform(1, 300));
    }
    if (this.#strikes('suspends', 0.1)) {
      world.count('suspends');
      this.#oracle.doubt('suspends');
      world.cluster.suspend('a');
      await world.advance(stream.logUniform(10, 20_000));
      world.cluster.resume('a');
    }
    await world.advance(stream.logUniform(1, 6_000));
  }

  #call(name: string): Promise<unknown> {
    const [{ conditions, hosts }, stream] = [this.#world, this.#stream];
    const node = hosts.node('a');
    const ms = Math.round(stream.logUniform(conditions.limitMsMin, conditions.limitMsMax));
    const lease = node.createLease(`lease/${name}`, 'script');
    return stream.pick<() => Promise<unknown>>([
      () => lease.tryAcquire({ ttl: ms }),
      () => lease.extend({ ttl: ms }),
      () => node.singleFlight(`flight/${name}`, () => 'value', { keepFor: ms }),
      () => node.tryAcquireLock(`delay/${name}`, { lockDelay: ms }),
      () => node.tryAcquireLock(this.#bounded(name, ms), { sticky: true, maxHold: this.#maxHoldOf(name) }),
    ])();
  }

  /** All holds of a lock have the same `maxHold`. */
  #bounded(name: string, ms: number): string {
    this.#watch.maxHolds.getOrInsert(`sticky/${name}`, ms);
    return `sticky/${name}`;
  }

  #maxHoldOf(name: string): number | undefined {
    return this.#watch.maxHolds.get(`sticky/${name}`);
  }

  /** Its session outlives the runs of the node, like that of another process of a shared node. */
  #holdRemotely(name: string): void {
    const world = this.#world;
    const client = world.startClient(name);
    const lifeMs = this.#stream.logUniform(100, 20_000);
    world.spawn(async () => {
      const handle = await world.call(name, 'a try', client.provider.tryAcquireLock(name));
      if (handle) this.#watch.handles.push(handle);
      await world.sleep(lifeMs);
      world.killClient(client);
    });
  }

  async #end(): Promise<void> {
    const world = this.#world;
    const stops = world.areReady() && this.#stream.chance(0.4);
    world.count(stops ? 'stops' : 'kills');
    if (stops) await world.settle(new Promise<void>((resolve) => world.stop('a', resolve)));
    else world.kill('a');
    this.#oracle.runEnded();
  }

  #prepareStart(number: number): void {
    const [{ cluster, now }, stream] = [this.#world, this.#stream];
    const disk = cluster.disks.get('a');
    // The new clock may show more than the former one, as on another machine.
    if (this.#strikes('reboots', 0.15)) {
      this.#boot = { clockId: `boot ${number}`, ms: stream.logUniform(1, 1e8) - now };
      this.#oracle.doubt('reboots');
    }
    if (this.#strikes('namespaces', 0.15)) {
      this.#boot = { clockId: `namespace ${number}`, ms: this.#boot.ms + stream.logUniform(1, 1e8) };
      this.#oracle.doubt('namespaces');
    }
    this.#formerMarks.push(disk?.timeMark);
    if (this.#strikes('lost marks', 0.15) && disk !== undefined) {
      disk.timeMark = this.#formerMarks[stream.int(0, this.#formerMarks.length)];
      this.#oracle.doubt('lost marks');
    }
    const hadMarks = this.#hasMarks;
    this.#hasMarks = !this.#strikes('runs without marks', 0.2);
    if (!hadMarks || !this.#hasMarks) this.#oracle.doubt('runs without marks');
    // A checkpoint can pass the last mark.
    if (this.#faults.includes('snapshots')) this.#oracle.doubt('checkpoints');
    cluster.diskMs.set('a', this.#strikes('slow disks', 0.3) ? stream.logUniform(2, 100) : 1);
  }

  async #start(isKilled: boolean): Promise<void> {
    const [world, stream] = [this.#world, this.#stream];
    const startedAt = world.now;
    world.start('a');
    this.#oracle.runBegan();
    if (this.#strikes('clocks', 0.3)) {
      world.count('steps of the time of day');
      world.cluster.clock('a').stepWall(stream.pick([-1, 1]) * stream.logUniform(100, 1e9));
    }
    const isReady = await world.until(() => world.areReady(), isKilled ? stream.between(0, 5) : 30_000);
    assertRule(isReady || isKilled, 'T6', () => 'the node does not start');
    if (isReady) this.#oracle.expectEnded(startedAt);
    else world.count('kills during a start');
  }
}
