import type { LockLostError } from '../../errors.ts';
import { BoundAbortController, type Clock, isAbortOf, report, sleep, type Timer } from '../../platform/index.ts';
import { escapeControls, type Hold } from '../../session/index.ts';
import { abortReasonOf, checkWorkResult, type LockContext } from '../locks/index.ts';

/** One ownership of a partition. It can be the `guard` of other calls. */
export interface Partition {
  /** The number of the partition, starting at 0. */
  readonly index: number;
  /** The name of its lock. */
  readonly name: string;
  /** Higher than that of every earlier ownership. Let your resource reject lower ones. */
  readonly fencingToken: number;
  /** Whether the partition is certainly still owned, as for a {@link LockHandle}. It stays true during a planned stop. */
  readonly isHeld: boolean;
  /**
   * Aborts with a `LockLostError` when the ownership is lost, even after `stop` has aborted, and with an `AbortError` when
   * `own` throws. A planned move is not a loss.
   */
  readonly signal: AbortSignal;
}

/** The work on one partition. */
export type Own = (partition: Partition, stop: AbortSignal) => Promise<unknown> | unknown;

/** The components that an ownership uses. */
export interface OwnershipContext extends Pick<LockContext, 'pool' | 'logger'> {
  readonly clock: Clock;
  /** For the whole node or client, by the name of the lock: settles when all calls of `own` so far have ended, or are overdue. */
  readonly working: Map<string, Promise<unknown>>;
}

/** How often a partition that is in doubt is checked before `own` begins, in milliseconds. */
const doubtCheckMs = 100;

/** Receives the end of an ownership, and whether `own` has failed. */
type Ended = (hasFailed: boolean) => void;

/** One grant of the lock of a partition: runs `own`, and tells it when to end. */
export class Ownership {
  readonly #hold: Hold;
  readonly #context: OwnershipContext;
  readonly #ended: Ended;
  readonly #stop = new BoundAbortController();
  /** For `Partition.signal`. */
  readonly #abort = new BoundAbortController();
  #state: 'waiting' | 'working' | 'over' = 'waiting';
  /** Runs from `stop` on, and again from a loss on. */
  #patience: Timer | undefined;
  #onContended: (() => void) | undefined;
  /** Lets the next ownership of this process begin, although `own` has not ended. */
  #abandon: (() => void) | undefined;

  constructor(hold: Hold, context: OwnershipContext, ended: Ended) {
    this.#hold = hold;
    this.#context = context;
    this.#ended = ended;
  }

  /** Whether `own` runs, and the partition is not known to be lost. */
  get isWorking(): boolean {
    return this.#state === 'working' && !this.#hold.isGone;
  }

  /** `own` of an earlier ownership can outlast its loss. This call waits until it has ended, or is overdue. */
  run(index: number, own: Own, owner: string | undefined): void {
    const hold = this.#hold;
    const { working, clock } = this.#context;
    const { name, token: fencingToken } = hold;
    const { signal } = this.#abort;
    const partition: Partition = {
      index,
      name,
      fencingToken,
      signal,
      get isHeld() {
        return hold.isHeld;
      },
    };
    hold.listen({
      jeopardy: () => undefined,
      recovered: () => undefined,
      contended: () => this.#onContended?.(),
      lost: (error) => this.#lose(error),
    });
    const work = async (): Promise<void> => {
      // A partition in doubt may have another owner already.
      while (!hold.isHeld && !hold.isGone && this.#state === 'waiting') await sleep(clock, doubtCheckMs);
      if (hold.isGone || this.#state === 'over') return;
      this.#state = 'working';
      hold.workFor(owner);
      const abandoned = new Promise<void>((resolve) => {
        this.#abandon = resolve;
      });
      await Promise.race([this.#call(own, partition), abandoned]);
    };
    const done = (working.get(name) ?? Promise.resolve())
      .then(work)
      .then(
        () => this.#end(),
        (error: unknown) => this.#failed(error),
      )
      .then(() => {
        if (working.get(name) === done) working.delete(name);
      });
    working.set(name, done);
  }

  /** Calls `listener` when a request waits for the lock, also if it waits already. Undefined ends that. */
  whenContended(listener: (() => void) | undefined): void {
    const wasWatching = this.#onContended !== undefined;
    this.#onContended = listener;
    if (listener === undefined) this.#hold.unwatch();
    else if (!wasWatching) this.#hold.watch();
  }

  /** Tells `own` to end. The partition passes on when it has. */
  stop(reason: unknown): void {
    if (this.#state === 'over') return;
    if (this.#state === 'waiting') return this.#end();
    if (this.#stop.signal.aborted) return;
    this.#afterTtl(() => this.#reportDelay());
    if (this.#hold.loss !== undefined) this.#lose(this.#hold.loss);
    this.#stop.abort(reason);
  }

  /** An error of an overdue `own` is still logged. */
  async #call(own: Own, partition: Partition): Promise<void> {
    try {
      checkWorkResult(await own(partition, this.#stop.signal), 'own');
    } catch (error) {
      if (this.#state !== 'over') throw error;
      this.#failed(error);
    }
  }

  #failed(err: unknown): void {
    const isStopped = isAbortOf(this.#stop.signal, err);
    const reason = this.#hold.loss ?? abortReasonOf({ error: err });
    this.#abort.abort(reason);
    this.#stop.abort(reason);
    if (isStopped) return this.#end();
    const about = { lock: this.#hold.name };
    report(this.#context.logger, { logLevel: 'error', text: 'the work on a partition has failed', err, about });
    this.#end(true);
  }

  #lose(error: LockLostError): void {
    if (this.#state === 'working') this.#afterTtl(() => this.#giveUpOnWork());
    this.#abort.abort(error);
    if (this.#state === 'waiting') this.#end();
    if (this.#state === 'working') this.#stop.abort(error);
  }

  #afterTtl(run: () => void): void {
    const { clock, pool } = this.#context;
    this.#patience?.cancel();
    this.#patience = clock.after(pool.ttlMs, run);
  }

  #reportDelay(): void {
    const { pool, logger } = this.#context;
    const worker = escapeControls(pool.label);
    const text = `worker ${JSON.stringify(worker)} is holding up a partition: ${this.#lateText}. End own when stop aborts`;
    report(logger, { logLevel: 'warn', text, about: { lock: this.#hold.name, worker } });
  }

  /** After a loss, waiting for `own` excludes only this process, so it must not keep the worker from joining again. */
  #giveUpOnWork(): void {
    if (this.#hold.isKept) return this.#afterTtl(() => this.#giveUpOnWork());
    const text = `${this.#lateText}, so the partition is given up`;
    report(this.#context.logger, { logLevel: 'warn', text, about: { lock: this.#hold.name } });
    this.#end();
    this.#abandon?.();
  }

  get #lateText(): string {
    return `own has not ended ${this.#context.pool.ttlMs} ms after stop aborted`;
  }

  #end(hasFailed = false): void {
    if (this.#state === 'over') return;
    const hasWorked = this.#state === 'working';
    this.#state = 'over';
    this.#patience?.cancel();
    // Whatever `own` has left running must not go on without the lock.
    if (hasWorked) this.#stop.abort(undefined);
    this.#ended(hasFailed);
  }
}
