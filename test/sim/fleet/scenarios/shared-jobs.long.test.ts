import { expect, it, onTestFinished } from 'vitest';
import { LockError, type LockHandle } from '../../../../src/index.ts';
import { RandomStream, SimulatedCluster } from '../../../../src/testing/index.ts';
import { VirtualTimeControl } from '../../../../src/testing/stepped-time.ts';
import { testSeed } from '../../../seed.ts';
import { type JobEvent, violationsOfJobs } from '../../workloads/job-oracle.ts';
import { SharedMachine, type SharingProcess } from '../shared-machine.ts';

const seeds = Array.from({ length: Number(process.env['HOLDFAST_SWARM_SEEDS'] ?? 3) }, (_, at) => testSeed + at);
const midnight = Date.UTC(2026, 10, 14);
const everyMs = 2_000;
const faultyTicks = 15;

/** Three machines with two processes each, all of which have the same two jobs. */
class JobSimulation {
  readonly pace = new VirtualTimeControl();
  readonly events: JobEvent[] = [];
  readonly machines: readonly SharedMachine[];
  readonly #cluster: SimulatedCluster;
  readonly #stream: RandomStream;

  constructor(seed: number) {
    this.#stream = new RandomStream(seed, 'jobs');
    this.#cluster = new SimulatedCluster(['a', 'b', 'c'], { seed, time: this.pace.time });
    this.machines = ['a', 'b', 'c'].map((nodeId) => new SharedMachine(this.#cluster, nodeId));
    for (const machine of [...this.machines, ...this.machines]) machine.start();
    this.#cluster.untilReady();
  }

  /** The timers of the processes are up to two seconds late. */
  tick(slot: number): void {
    for (const process of this.machines.flatMap(({ processes }) => [...processes])) {
      for (const job of ['start', 'end'] as const) {
        process.clock.after(this.#stream.int(0, 2_000), () => void this.#call(process, job, slot));
      }
    }
  }

  /** The first fault kills a host, which is the first process of its machine. Chance alone would spare all hosts in some runs. */
  fault(isFirst: boolean): void {
    const machine = this.#stream.pick(this.machines);
    const process = this.#stream.pick([...machine.processes].slice(0, isFirst ? 1 : undefined));
    if (isFirst || this.#stream.chance(0.6)) {
      machine.kill(process);
      machine.start();
    } else if (this.#stream.chance(0.5)) {
      machine.pause(process, this.#stream.int(500, 4_000));
    } else {
      this.#cluster.isolate(machine.nodeId);
      this.pace.time.at(this.#stream.int(500, 4_000), () => this.#cluster.heal());
    }
  }

  async #call({ provider, clock }: SharingProcess, job: JobEvent['job'], slot: number): Promise<void> {
    const note = (kind: JobEvent['kind'], handle?: LockHandle): void => {
      const token = handle?.isHeld === true ? handle.fencingToken : undefined;
      this.events.push({ kind, job, slot, token, time: this.pace.time.now });
    };
    const work = async (handle: LockHandle): Promise<void> => {
      note('began', handle);
      await new Promise<void>((resolve) => clock.after(this.#stream.int(100, 1_200), resolve));
      note('ended', handle);
    };
    try {
      await provider.oncePerTick(job, slot, work, { at: job });
      note('returned');
    } catch (error) {
      if (!(error instanceof LockError)) throw error;
    }
  }
}

it.each(seeds)('jobs on shared nodes violate no rule under faults, and go on afterwards, in seed %i', async (seed) => {
  const run = new JobSimulation(seed);
  onTestFinished(() => run.pace.close());
  for (let tick = 0; tick < faultyTicks; tick += 1) {
    run.tick(midnight + tick * everyMs);
    await run.pace.advance(everyMs / 4);
    run.fault(tick === 0);
    await run.pace.advance((3 * everyMs) / 4);
  }
  await run.pace.advance(10_000);
  const last = midnight + faultyTicks * everyMs;
  const count = (kind: JobEvent['kind']): number =>
    run.events.filter((event) => event.slot === last && event.kind === kind).length;

  run.tick(last);
  await run.pace.until(() => count('returned') === 12, 60_000);

  expect(violationsOfJobs(run.events)).toEqual([]);
  expect([count('began'), count('returned')]).toEqual([2, 12]);
  expect(run.machines.some(({ hosts }) => hosts > 1)).toBe(true);
});
