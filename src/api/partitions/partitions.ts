import { createHash } from 'node:crypto';
import { listMax, membershipOf, partitionCountAt, partitionPrefixOf, partitionsMax } from '../../commands/index.ts';
import { KindMismatchError, type LockError, outOfRange, SemaphoreLimitError, wrongType } from '../../errors.ts';
import { bindContext, outsideCallers, rethrow, whenAborted } from '../../platform/index.ts';
import { errorForAnswer } from '../../session/index.ts';
import { checkKeys, checkName, checkSignal, checkWhole, type SignalOptions, signalIn } from '../arguments.ts';
import { CampaignLoop, mayPass } from '../election/index.ts';
import { checkWork, type LockContext } from '../locks/index.ts';
import type { ListOptions, LockList } from '../queries/index.ts';
import type { Own, Partition } from './ownership.ts';
import { Retries, retryDelayMs } from './retries.ts';
import { reportRefusal } from './slot.ts';
import { Worker, type WorkerContext } from './worker.ts';

/** Options of `Partitions.run`. */
export interface PartitionsRunOptions {
  /**
   * Called for each partition that this worker gets, and should work until `stop` aborts. The partition is released when
   * the returned promise settles, so the function must await everything that it starts. Until then, no other worker
   * gets the partition, unless it is lost or `close` runs out of time. If the promise settles before `stop`, the function is called again
   * under a new token: after a second at the earliest, and after errors, which are logged, with a back-off of up to 30
   * seconds. If it keeps failing, other workers try the partition. `stop` can abort during any `await`, so check
   * `stop.aborted` before you wait for it.
   */
  readonly own: (partition: Partition, stop: AbortSignal) => Promise<unknown> | unknown;
  /** Ends the run: `stop` aborts for all partitions, and other workers take them over. */
  readonly signal?: AbortSignal | undefined;
}

/** Who owns a partition. */
export interface PartitionOwner {
  readonly index: number;
  /** The node id of the owner, or the label of a client. Null if there is no owner. */
  readonly owner: string | null;
  /** The token of the ownership. Null if there is no owner. */
  readonly fencingToken: number | null;
}

/** The components that partitions use. */
export interface PartitionsContext extends WorkerContext, Pick<LockContext, 'scope'> {
  readonly list: (options: ListOptions) => Promise<LockList>;
}

/**
 * A fixed number of partitions of some work, which are spread evenly over all running workers. Each partition has at
 * most one owner at a time. Creating this object sends nothing to the cluster. See docs/sharing-work.md#partitions.
 *
 * @example
 * ```ts
 * await holdfast.createPartitions('mailboxes', 256).run({ signal, own: (_partition, stop) => work(stop) });
 * ```
 */
export class Partitions {
  readonly name: string;
  /** The number of partitions. */
  readonly count: number;
  readonly #context: PartitionsContext;

  /** Internal: use `createPartitions`. */
  constructor(name: string, count: number, context: PartitionsContext) {
    this.name = checkName(name);
    this.count = checkWhole(count, 'the count of partitions', 1);
    if (count > partitionsMax) {
      throw outOfRange(
        `at most ${partitionsMax} partitions are allowed, not ${count}: map your keys to fewer with indexOf`,
      );
    }
    checkName(partitionPrefixOf(name) + (count - 1), 'partition, with its index');
    this.#context = context;
  }

  /**
   * Starts one worker, and calls `own` for its share of the partitions. The worker rejoins after a lost session.
   * Resolves when `signal` has aborted or a grace period of `close` has begun, and all its partitions are released.
   *
   * @example
   * ```ts
   * await holdfast.createPartitions('mailboxes', 256).run({
   *   signal,
   *   own: async ({ index, fencingToken }, stop) => {
   *     console.log(`partition ${index} with token ${fencingToken}`);
   *     await work(stop);
   *   },
   * });
   * ```
   * @throws Synchronously: a TypeError for invalid options.
   * @throws Rejects with {@link SemaphoreLimitError} if workers with a different count are running, and with
   * {@link KindMismatchError} if the name is in use as another kind of lock.
   * @throws Rejects with any other {@link LockError} that is not retryable, such as {@link ShuttingDownError}. A
   * refusal because of a full disk is tried again.
   */
  run(options: PartitionsRunOptions): Promise<void> {
    checkKeys(options, ['own', 'signal'], 'run');
    if (typeof options.own !== 'function') throw wrongType('own must be a function');
    checkWork(options.own, 'own');
    const [own, signal] = [bindContext(options.own), checkSignal(options.signal)];
    if (signal?.aborted === true) return Promise.resolve();
    const { owner } = this.#context.scope;
    return outsideCallers(() => this.#run(own, owner, signal)).catch(rethrow);
  }

  /**
   * The partition of a key: the first four bytes of the SHA-256 of its UTF-8, as an unsigned big-endian number, modulo
   * `count`. This never changes, so you can store it or compute it elsewhere.
   *
   * @example
   * ```ts
   * const index = holdfast.createPartitions('mailboxes', 256).indexOf('ann@example.com');
   * ```
   * @throws Synchronously: a TypeError unless `key` is a string.
   */
  indexOf(key: string): number {
    if (typeof key !== 'string') throw wrongType(`indexOf(key): key must be a string, not ${typeof key}`);
    return createHash('sha256').update(key).digest().readUInt32BE(0) % this.count;
  }

  /**
   * Resolves to the owner of each partition, by index. A client reads more than 1,000 in several steps.
   *
   * @example
   * ```ts
   * for (const { index, owner } of await holdfast.createPartitions('mailboxes', 256).assignment()) console.log(index, owner);
   * ```
   * @throws Rejects like {@link Partitions.run} for another count or kind.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  async assignment(options?: SignalOptions): Promise<readonly PartitionOwner[]> {
    const { name, count } = this;
    const [signal, prefix] = [signalIn(options, 'assignment'), partitionPrefixOf(name)];
    const { kind, limit } = await this.#context.inspect(name, { signal });
    const parts = [membershipOf(name, count)] as const;
    if (kind !== null && limit !== parts[0].limit) {
      const refusal =
        limit === null ? ({ kind: 'kind-mismatch', is: kind } as const) : ({ kind: 'semaphore-limit', limit } as const);
      throw this.#explained(errorForAnswer({ name, parts }, { ...refusal, name }));
    }
    const { locks } = await this.#context.list({ prefix, limit: listMax, signal });
    const holders = new Map(locks.map((lock) => [lock.name, lock.holders[0]]));
    return Array.from({ length: count }, (_, index) => {
      const holder = holders.get(prefix + index);
      return { index, owner: holder?.label ?? null, fencingToken: holder?.token ?? null };
    });
  }

  #run(own: Own, owner: string | undefined, signal: AbortSignal | undefined): Promise<void> {
    const { name, count } = this;
    const context = this.#context;
    const parts = [membershipOf(name, count)];
    const request = { kind: 'acquire-all', parts, waits: true, owner: undefined, reenters: false } as const;
    const task = { count, own, owner, retries: new Retries() };
    let worker: Worker | undefined;
    return new Promise((resolve, reject) => {
      const loop = new CampaignLoop({ request, again: true, retryDelayMs }, context, {
        leads: (membership, ended) => {
          worker = new Worker(membership, task, context, ended);
          worker.begin();
        },
        stops: () => worker?.leave(signal?.reason),
        failed: (error) => {
          if (!mayPass(error)) return { error };
          reportRefusal(context, name, error);
          return undefined;
        },
        over: (failure) => {
          for (const each of forget) each?.();
          if (failure === undefined) resolve();
          else reject(this.#explained(failure.error));
        },
      });
      const forget = [
        context.pool.metrics.addWorker({ owned: () => worker?.owned ?? 0, unowned: () => worker?.unowned ?? 0 }),
        signal && whenAborted(signal, () => loop.stop()),
      ];
      loop.begin();
    });
  }

  /** Users know nothing of the semaphore, so its errors get the terms of partitions. */
  #explained(error: unknown): unknown {
    const shown = `partitions ${JSON.stringify(this.name)}`;
    const rename = `${shown} cannot be used, because their name is in use as another kind of lock: choose another name`;
    if (error instanceof KindMismatchError && error.wanted === 'semaphore') {
      return new KindMismatchError(rename, { wanted: error.wanted, actual: error.actual });
    }
    if (!(error instanceof SemaphoreLimitError)) return error;
    const actual = partitionCountAt(error.actual);
    if (actual === undefined) return new KindMismatchError(rename, { wanted: 'semaphore', actual: 'semaphore' });
    const text = `${shown} run with a count of ${actual}, not ${this.count}: use that count, or stop all workers first`;
    return new SemaphoreLimitError(text, { wanted: this.count, actual });
  }
}
