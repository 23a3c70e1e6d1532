import { partitionPrefixOf } from '../../src/commands/index.ts';
import type { Partition } from '../../src/index.ts';
import type { Journal } from '../sim/world/journal.ts';
import { type Call, failureOf, WorkError } from './call.ts';
import type { Process } from './process.ts';

/** What the rules need of the world. */
interface ScenarioWorld {
  readonly journal: Journal;
  readonly calls: readonly Call[];
  readonly crasher: Process | undefined;
  calledBack(name: string, callback: string): void;
}

const partitionCount = 5;

const indexes: readonly number[] = Array.from({ length: partitionCount }, (_, index) => index);

export const partitionLocks: readonly string[] = indexes.map((index) => partitionPrefixOf('p') + index);

interface Ownership {
  /** See `Journal.moment`. */
  readonly began: number;
  readonly call: Call;
  readonly partition: Partition;
  readonly stop: AbortSignal;
  isOver: boolean;
}

/** The workers of the partitions in a run, with their rules. */
export class PartitionWorkers {
  readonly #world: ScenarioWorld;
  readonly #ownerships: Ownership[] = [];
  /** The workers that had all partitions in even shares when a crash loop began. */
  #healthy: readonly Call[] = [];

  constructor(world: ScenarioWorld) {
    this.#world = world;
  }

  /** With `isBrief`, `own` returns at once, and with `fails` it throws. Otherwise it ends at `stop`, after its `lastStep`. */
  work(call: Call, lastStep: () => Promise<void> | undefined): Promise<void> {
    const { journal } = this.#world;
    const own = async (partition: Partition, stop: AbortSignal): Promise<void> => {
      const fails = failsOn(call, partition.index);
      const ownership = { began: journal.moment(), call, partition, stop, isOver: false };
      this.#begin(ownership);
      if (!call.terms.isBrief && !fails) await new Promise((resolve) => stop.addEventListener('abort', resolve));
      if (failureOf(stop.reason).code === 'LOCK_LOST') journal.count('partition is lost');
      const step = stop.aborted ? lastStep() : undefined;
      if (step !== undefined) await step;
      ownership.isOver = true;
      if (!fails) return;
      journal.count('own throws');
      throw new WorkError(call);
    };
    return call.process.provider.createPartitions('p', partitionCount).run({ own, signal: call.signal });
  }

  /**
   * Whether the workers that still run have all partitions in even shares. If some fail, each partition need only have a
   * worker, unless all fail on it. True if one of them returns at once.
   */
  get isBalanced(): boolean {
    const workers = this.#workers;
    if (workers.length === 0 || workers.some(({ terms }) => terms.isBrief)) return true;
    const working = this.#working;
    if (workers.some(({ terms }) => terms.fails)) {
      const isServed = (index: number): boolean => working.some(({ partition }) => partition.index === index);
      return indexes.every((index) => isServed(index) || workers.every((worker) => failsOn(worker, index)));
    }
    const shares = workers.map((worker) => working.filter(({ call }) => call === worker).length);
    return this.served === partitionCount && Math.max(...shares) - Math.min(...shares) <= 1;
  }

  /** The number of partitions on which a worker works, other than that of a crash loop. */
  get served(): number {
    const workers = this.#workers;
    return this.#working.filter(({ call }) => workers.includes(call)).length;
  }

  /** All partitions but one share. Undefined if workers have come or gone since the crash loop began. */
  get leastServed(): number | undefined {
    const [workers, healthy] = [this.#workers, this.#healthy];
    const areSame = workers.length === healthy.length && workers.every((worker) => healthy.includes(worker));
    return areSame && healthy.length > 0
      ? partitionCount - Math.ceil(partitionCount / (healthy.length + 1))
      : undefined;
  }

  /** Call it before each run of a crash loop. */
  noteHealthyWorkers(): void {
    const workers = this.#workers;
    if (this.isBalanced && workers.every(({ terms }) => !terms.isBrief && !terms.fails)) this.#healthy = workers;
  }

  /** The workers with an `own` that began before this moment, and still has its partition. */
  owningSince(moment: number): readonly Call[] {
    const owned = this.#ownerships.filter(({ isOver, partition }) => !isOver && !partition.signal.aborted);
    return owned.filter(({ began }) => began < moment).map(({ call }) => call);
  }

  isOwner(process: Process): boolean {
    return this.#working.some(({ call }) => call.process === process);
  }

  get #workers(): readonly Call[] {
    const { calls, crasher } = this.#world;
    return calls.filter(
      ({ kind, isPending, signal, process }) =>
        kind === 'partitions' &&
        isPending &&
        !signal.aborted &&
        process !== crasher &&
        (process.end ?? process.closingSince) === undefined,
    );
  }

  get #working(): readonly Ownership[] {
    return this.#ownerships.filter(
      ({ call, stop, isOver }) => !isOver && !stop.aborted && call.process.end !== 'killed',
    );
  }

  #begin(ownership: Ownership): void {
    const { journal, calls } = this.#world;
    const { call, partition } = ownership;
    const text = `${call.name} owns partition ${partition.index} with token ${partition.fencingToken}`;
    const earlierOnes = this.#ownerships.filter((each) => each.partition.index === partition.index);
    this.#world.calledBack(call.name, 'own');
    journal.observe(text);
    journal.count('grant');
    const last = earlierOnes.at(-1)?.call;
    if (last !== undefined && failsOn(last, partition.index) && !failsOn(call, partition.index))
      journal.count('partition moves after own has thrown');
    const mayBeForced = calls.some(({ kind }) => kind === 'close session');
    for (const other of earlierOnes) {
      const { process } = other.call;
      const earlier = other.partition.fencingToken < partition.fencingToken ? other : ownership;
      if (other.call !== call) journal.count('partition moves');
      if (other.partition.fencingToken === partition.fencingToken) journal.violate('token-order', `${text} again`);
      if (process === call.process && !other.isOver)
        journal.violate('own-overlaps', `${text}, beside ${other.call.name}`);
      if (mayBeForced || earlier.call.process.isStopped || earlier.call.process.end !== undefined) continue;
      if (earlier.partition.isHeld) journal.violate('two-holders', `${text}, and so does ${other.call.name}`);
      if (earlier.isOver && !branchesOf(earlier).every(({ aborted }) => aborted))
        journal.violate('branch-goes-on', `${text}, beside a branch of ${earlier.call.name}`);
    }
    this.#ownerships.push(ownership);
  }
}

/** The signals of the branches that `own` can leave running. */
const branchesOf = ({ call, partition, stop }: Ownership): readonly AbortSignal[] =>
  failsOn(call, partition.index) ? [stop, partition.signal] : [stop];

const failsOn = ({ terms: { fails } }: Call, index: number): boolean =>
  fails === 'always' || (fails === 'on one partition' && index === 0);
