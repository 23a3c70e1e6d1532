import { fleetTtlMsMax } from '../../../src/commands/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { MemoryImage } from '../../../storage/index.ts';
import type { SeedOptions, SeedResult } from '../layers.ts';
import { Violation } from '../violation.ts';
import { FleetSimulation } from './fleet-simulation.ts';

/** Faults that a seed may have, each in half of the seeds. */
export const fleetFaults = [
  ...['restarts', 'empty-disks', 'lost-founders', 'old-disks', 'wrong-founders', 'partitions', 'lies'],
] as const;

type FleetFault = (typeof fleetFaults)[number];

/** Events that must be frequent in a search of 1,000 seeds. */
export const expectedFleetEvents = [
  ...[
    'grants',
    'killed processes',
    'stopped processes',
    'empty disks',
    'lost founders',
    'partitions',
    'false discoveries',
    'old disks',
    'wrong founders',
    'second clusters',
  ],
] as const;

/** After the last fault, the fleet must have one cluster with all its voters within this time, in virtual milliseconds. */
const recoveryMs = 600_000;

/** Runs a fleet of processes with `join: 'auto'` under random faults, and then without, until it has recovered. */
export function simulateFleet(seed: number, { without, safetyMs }: SeedOptions): SeedResult {
  const run = new FleetRun(seed, without);
  const failure = run.failureOf(() => run.run(safetyMs));
  const { time } = run.fleet.cluster;
  const { oracle } = run.fleet;
  run.counts.set('grants', oracle.grants);
  if (oracle.clusterIds.length > 1) run.counts.set('second clusters', 1);
  return {
    ...{ seed, steps: time.steps, virtualMs: time.now, counts: [...run.counts], failure },
    hash: `${time.steps}/${oracle.grants}/${oracle.clusterIds.join('/')}`,
  };
}

/** Founders that do not exist. */
const nobody = { x: 'x:7400', y: 'y:7400' };

/** How long a process that is stopped may take, in virtual milliseconds. */
const closeMs = 2_000;

/** How long a cluster has no leader before somebody empties its disks, in virtual milliseconds. */
const lostMs = 120_000;

class FleetRun {
  readonly fleet: FleetSimulation;
  readonly counts = new Map<string, number>();
  readonly #seed: number;
  readonly #stream: RandomStream;
  readonly #faults: readonly FleetFault[];
  /** Processes that were killed, and start again later. */
  readonly #down = new Set<string>();
  /** The disks that all founders had before they were lost together. */
  #lost: ReadonlyMap<string, MemoryImage> = new Map();
  #ledAt = 0;
  #isOver = false;

  constructor(seed: number, without: readonly string[]) {
    this.#seed = seed;
    this.#stream = new RandomStream(seed, 'faults of a fleet');
    const drawn = fleetFaults.filter(() => this.#stream.chance(0.5));
    this.#faults = drawn.filter((fault) => !without.includes(fault));
    this.fleet = new FleetSimulation({
      ...{ seed, ttlMs: this.#stream.pick([3_000, 3_000, fleetTtlMsMax]), locks: this.#stream.int(1, 3) },
      ...{ founders: this.#stream.pick([3, 3, 5]), processes: this.#stream.int(5, 8), thinkMs: 1_000 },
    });
    this.fleet.discover = () => this.#discovered();
  }

  run(safetyMs = 40_000): void {
    const { fleet } = this;
    for (const name of fleet.names) fleet.cluster.time.at(this.#stream.exponential(1_000), () => fleet.start(name));
    fleet.run(20_000);
    this.#recur('restarts', 8_000, () => this.#kill(this.#stream.pick(fleet.names), false));
    this.#recur('empty-disks', 10_000, () => this.#kill(this.#stream.pick(fleet.names), true));
    this.#recur('lost-founders', 40_000, () => this.#loseFounders());
    this.#recur('old-disks', 30_000, () => this.#bringBackDisks());
    this.#recur('wrong-founders', 20_000, () => this.#mistakeFounders());
    this.#recur('partitions', 10_000, () => this.#partition());
    fleet.run(safetyMs);
    this.#isOver = true;
    this.#ledAt = fleet.cluster.time.now;
    fleet.cluster.heal();
    for (const name of [...this.#down]) {
      fleet.kill(name);
      this.#start(name);
    }
    // A new cluster that has granted nothing still gives way to a member of the former one.
    const grantsBefore = fleet.oracle.grants;
    const isWhole = fleet.run(recoveryMs, () => {
      this.#emptyFormerDisks();
      return this.#isWhole && fleet.oracle.grants > grantsBefore;
    });
    if (!isWhole) throw new Violation('F5', `no complete cluster after the faults: ${JSON.stringify(fleet.members())}`);
    const { grants } = fleet.oracle;
    if (!fleet.run(30_000, () => fleet.oracle.grants > grants + 5)) throw new Violation('F5', 'nobody gets a lock');
  }

  failureOf(act: () => void): SeedResult['failure'] {
    try {
      act();
      return undefined;
    } catch (error) {
      const found = error instanceof Error ? error : new Error(String(error));
      const rule = found instanceof Violation ? found.rule : found.name;
      const command = `repeat: npm run sim -- --layer fleet --seed ${this.#seed}`;
      const report = [`faults: ${this.#faults.join(', ')}`, ...this.fleet.table, found.stack ?? found.message, command];
      return { rule, message: found.message, report: report.join('\n') };
    }
  }

  /** All voters that the founders allow are there and run. */
  get #isWhole(): boolean {
    const { fleet } = this;
    const founders = Object.keys(fleet.founders).length;
    const wanted = Math.min(5, 2 * founders - 1);
    const { voters } = fleet.members();
    return voters.length >= wanted && voters.every((name) => fleet.cluster.isAlive(name));
  }

  #count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }

  #recur(fault: FleetFault, everyMs: number, act: () => void): void {
    if (!this.#faults.includes(fault)) return;
    this.fleet.cluster.time.at(this.#stream.exponential(everyMs), () => {
      if (this.#isOver) return;
      act();
      this.#recur(fault, everyMs, act);
    });
  }

  #kill(name: string, losesDisk: boolean): void {
    const { fleet } = this;
    if (this.#down.has(name) || (losesDisk && !fleet.maySpare(name))) return;
    this.#down.add(name);
    const startLater = (): void => {
      fleet.cluster.time.at(this.#stream.exponential(2_000), () => this.#start(name));
    };
    if (!losesDisk && this.#stream.chance(0.3)) {
      this.#count('stopped processes');
      fleet.processes.get(name)?.close(closeMs);
      fleet.cluster.time.at(closeMs, () => {
        // After the last fault, it has been started again.
        if (!this.#down.has(name)) return;
        fleet.kill(name);
        startLater();
      });
      return;
    }
    fleet.kill(name);
    this.#count('killed processes');
    if (losesDisk) {
      fleet.wipe(name);
      this.#count('empty disks');
    }
    startLater();
  }

  /** All founders come back with empty disks, so a majority of the voters is lost. */
  #loseFounders(): void {
    const { fleet } = this;
    this.#count('lost founders');
    const disks = Object.keys(fleet.founders).map((name) => [name, fleet.cluster.disks.get(name)?.image] as const);
    this.#lost = new Map(disks.flatMap(([name, image]) => (image?.identity === undefined ? [] : [[name, image]])));
    for (const name of Object.keys(fleet.founders)) {
      fleet.kill(name);
      fleet.wipe(name);
      if (this.#down.has(name)) continue;
      this.#down.add(name);
      fleet.cluster.time.at(this.#stream.exponential(2_000), () => this.#start(name));
    }
  }

  /** Some founders come back with the disks of a former cluster. */
  #bringBackDisks(): void {
    const { fleet } = this;
    for (const [name, image] of this.#lost) {
      if (this.#down.has(name) || this.#stream.chance(0.2)) continue;
      this.#count('old disks');
      fleet.oracle.hasOldDisks = true;
      fleet.kill(name);
      fleet.cluster.disks.get(name)?.restore(image);
      this.#down.add(name);
      fleet.cluster.time.at(this.#stream.exponential(2_000), () => this.#start(name));
    }
    this.#lost = new Map();
  }

  /** A founder comes back without its disk, and with a wrong list of founders, which is corrected later. */
  #mistakeFounders(): void {
    const { fleet } = this;
    const [name, address] = this.#stream.pick(Object.entries(fleet.founders));
    // Nobody can tell it of the cluster while it reaches no member.
    if (this.#faults.includes('partitions') || this.#down.has(name) || !fleet.maySpare(name)) return;
    this.#count('wrong founders');
    fleet.kill(name);
    fleet.wipe(name);
    fleet.start(name, { [name]: address, ...nobody });
    this.#down.add(name);
    fleet.cluster.time.at(this.#stream.exponential(10_000), () => {
      if (this.#down.has(name)) fleet.kill(name);
      this.#start(name);
    });
  }

  /**
   * Does what the log of a process asks for whose data belong to a former cluster. If the disks of different clusters have
   * come back, none of them may have a majority for ever. Then all disks are emptied.
   */
  #emptyFormerDisks(): void {
    const { fleet } = this;
    const { now } = fleet.cluster.time;
    if (fleet.leader() !== undefined) this.#ledAt = now;
    const isLost = fleet.oracle.hasOldDisks && now - this.#ledAt > lostMs;
    if (isLost) this.#ledAt = now;
    for (const name of fleet.names) {
      if (!isLost && fleet.processes.get(name)?.hasFormerData !== true) continue;
      fleet.kill(name);
      fleet.wipe(name);
      fleet.start(name);
    }
  }

  #start(name: string): void {
    if (this.#down.delete(name)) this.fleet.start(name);
  }

  #partition(): void {
    const { cluster, names } = this.fleet;
    this.#count('partitions');
    const [one, others] = [names.filter(() => this.#stream.chance(0.4)), names];
    for (const from of one) for (const to of others) if (!one.includes(to)) cluster.cut(from, to);
    cluster.time.at(this.#stream.exponential(5_000), () => cluster.heal());
  }

  /** The addresses of some processes, or an empty, partial or wrong answer. */
  #discovered(): readonly string[] {
    const addresses = this.fleet.names.map((name) => `${name}:7400`);
    if (this.#isOver || !this.#faults.includes('lies') || this.#stream.chance(0.4)) return addresses;
    this.#count('false discoveries');
    const some = addresses.filter(() => this.#stream.chance(0.3));
    return this.#stream.pick([[], some, ['nobody:7400'], [this.fleet.foreignAddress, ...some]]);
  }
}
