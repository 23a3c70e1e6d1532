import type { LockHandle, Partition } from '../../src/index.ts';
import { type Call, failureOf } from './call.ts';
import type { Journal } from './journal.ts';

/** What the rules need of the world. */
interface World {
  readonly journal: Journal;
  readonly cluster: { readonly now: number };
  readonly calls: readonly Call[];
  calledBack(name: string, callback: string): void;
}

const partitionCount = 3;

/** Of the key `y`. The results of `x` are not kept. */
const keepMs = 1_500;

/** One run of the work of a single flight. Its result is its position among them. */
interface Run {
  readonly call: Call;
  readonly token: number;
  endedAtMs?: number;
  /** Whether a later runner had begun when it ended. */
  isSuperseded?: boolean;
}

interface Ownership {
  readonly call: Call;
  readonly partition: Partition;
  readonly stop: AbortSignal;
  isOver: boolean;
}

/** The single flights and partitions of a run, with their rules. */
export class SharedWork {
  readonly #world: World;
  readonly #runs: Run[] = [];
  readonly #ownerships: Ownership[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  async fly(call: Call, key: string, work: (handle: LockHandle) => Promise<void>): Promise<void> {
    const { journal, cluster } = this.#world;
    const runs = this.#runs;
    const job = async (handle: LockHandle): Promise<number> => {
      const run: Run = { call, token: handle.fencingToken };
      const isKept = (other: Run): boolean => hasPublished(other) && cluster.now < (other.endedAtMs ?? 0) + keepMs;
      if (key === 'y' && runs.some((other) => other.call.names[0] === key && other.token < run.token && isKept(other)))
        journal.violate('flight-twice', `${call.name} runs although a result is kept`);
      const at = runs.push(run) - 1;
      await work(handle);
      run.endedAtMs = cluster.now;
      run.isSuperseded = runs.some((other) => other.call.names[0] === key && other.token > run.token);
      return at;
    };
    const options = { keepFor: key === 'y' ? keepMs : 0, timeout: call.terms.timeout, signal: call.signal };
    const { ran, value } = await call.process.provider.singleFlight(key, job, options);
    const run = runs[value];
    if (!ran) journal.count('result of another caller');
    const isStale = key === 'x' && run !== undefined && hasPublished(run) && (run.call.ended ?? 0) < call.began;
    if (run?.call.names[0] !== key || run.isSuperseded !== false || ran !== (run.call === call) || isStale)
      journal.violate('wrong-result', `${call.name} must not get the result of ${run?.call.name}`);
  }

  /** With `isBrief`, `own` returns at once. Otherwise it ends at `stop`. */
  work(call: Call): Promise<void> {
    const own = async (partition: Partition, stop: AbortSignal): Promise<void> => {
      const ownership = { call, partition, stop, isOver: false };
      this.#begin(ownership);
      if (!call.terms.isBrief) await new Promise((resolve) => stop.addEventListener('abort', resolve));
      if (failureOf(stop.reason).code === 'LOCK_LOST') this.#world.journal.count('partition is lost');
      ownership.isOver = true;
    };
    return call.process.provider.createPartitions('p', partitionCount).run({ own, signal: call.signal });
  }

  /** Whether the workers that still run have all partitions in even shares. True if one of them returns at once. */
  get isBalanced(): boolean {
    const workers = this.#world.calls.filter(
      ({ kind, isPending, signal, process }) =>
        kind === 'partitions' && isPending && !signal.aborted && (process.end ?? process.closingSince) === undefined,
    );
    if (workers.length === 0 || workers.some(({ terms }) => terms.isBrief)) return true;
    const working = this.#ownerships.filter(({ stop, isOver }) => !isOver && !stop.aborted);
    const shares = workers.map((worker) => working.filter(({ call }) => call === worker).length);
    return (
      shares.reduce((sum, share) => sum + share) === partitionCount && Math.max(...shares) - Math.min(...shares) <= 1
    );
  }

  #begin(ownership: Ownership): void {
    const { journal, calls } = this.#world;
    const { call, partition } = ownership;
    const text = `${call.name} owns partition ${partition.index} with token ${partition.fencingToken}`;
    this.#world.calledBack(call.name, 'own');
    journal.observe(text);
    journal.count('grant');
    const mayBeForced = calls.some(({ kind }) => kind === 'close session');
    for (const other of this.#ownerships.filter((each) => each.partition.index === partition.index)) {
      const { process } = other.call;
      const earlier = other.partition.fencingToken < partition.fencingToken ? other : ownership;
      if (other.call !== call) journal.count('partition moves');
      if (other.partition.fencingToken === partition.fencingToken) journal.violate('token-order', `${text} again`);
      if (process === call.process && !other.isOver)
        journal.violate('own-overlaps', `${text}, beside ${other.call.name}`);
      if (mayBeForced || earlier.call.process.isStopped || earlier.call.process.end !== undefined) continue;
      if (earlier.partition.isHeld) journal.violate('two-holders', `${text}, and so does ${other.call.name}`);
    }
    this.#ownerships.push(ownership);
  }
}

const hasPublished = ({ call }: Run): boolean => !call.isPending && call.failure === undefined;
