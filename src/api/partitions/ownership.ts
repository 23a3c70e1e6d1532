import { LockLostError } from '../../errors.ts';
import { BoundAbortController, type Clock, isAbortOf, report, sleep, type Timer } from '../../platform/index.ts';
import { escapeControls, type Hold } from '../../session/index.ts';
import type { LockContext } from '../locks/index.ts';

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
   * Aborts with a `LockLostError` when the ownership is lost, even after `stop` has aborted. A planned move is not a
   * loss.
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

/** One grant of the lock of a partition: runs `own`, tells it when to end, and limits how long that may take. */
export class Ownership {
  readonly #hold: Hold;
  readonly #context: OwnershipContext;
  readonly #ended: Ended;
  readonly #stop = new BoundAbortController();
  readonly #loss = new BoundAbortController();
  #state: 'waiting' | 'working' | 'over' = 'waiting';
  #limit: Timer | undefined;
  /** Whether a grace period of `close` has begun, which limits the time for `own` by itself. */
  #isClosing = false;
  readonly #forgetClosing: () => void;
  #onContended: (() => void) | undefined;
  /** Lets the next ownership of this process begin, although `own` has not ended. */
  #abandon: (() => void) | undefined;

  constructor(hold: Hold, context: OwnershipContext, ended: Ended) {
    this.#hold = hold;
    this.#context = context;
    this.#ended = ended;
    this.#forgetClosing = context.pool.whenRetiring(() => this.#beginGracePeriod());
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
    const { signal } = this.#loss;
    const isHeld = (): boolean => !signal.aborted && hold.isHeld;
    const partition: Partition = {
      index,
      name,
      fencingToken,
      signal,
      get isHeld() {
        return isHeld();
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

  /** Tells `own` to end. It has one session TTL for that, or the grace period of `close` while the lock is held. */
  stop(reason: unknown): void {
    if (this.#state === 'over') return;
    if (this.#state === 'waiting') return this.#end();
    const { clock, pool } = this.#context;
    const isLimited = !this.#isClosing || this.#hold.isGone;
    if (isLimited) this.#limit ??= clock.after(pool.ttlMs, () => this.#overdue());
    if (this.#stop.signal.aborted) return;
    if (this.#hold.loss !== undefined) this.#loss.abort(this.#hold.loss);
    this.#stop.abort(this.#hold.loss ?? reason);
  }

  #beginGracePeriod(): void {
    this.#isClosing = true;
    if (this.#hold.isGone) return;
    this.#limit?.cancel();
    this.#limit = undefined;
  }

  /** An error of an overdue `own` is still logged. */
  async #call(own: Own, partition: Partition): Promise<void> {
    try {
      await own(partition, this.#stop.signal);
    } catch (error) {
      if (this.#state !== 'over') throw error;
      this.#failed(error);
    }
  }

  #failed(err: unknown): void {
    if (isAbortOf(this.#stop.signal, err)) return this.#end();
    const about = { lock: this.#hold.name };
    report(this.#context.logger, { logLevel: 'error', text: 'the work on a partition has failed', err, about });
    this.#end(true);
  }

  #lose(error: LockLostError): void {
    this.#loss.abort(error);
    this.stop(error);
  }

  /** The loss is reported before the lock is released. */
  #overdue(): void {
    const { pool, logger } = this.#context;
    const { name } = this.#hold;
    const text = `own has not ended ${pool.ttlMs} ms after stop aborted`;
    const givenUp = `${text}, so the partition is given up`;
    if (this.#hold.isGone) report(logger, { logLevel: 'warn', text: givenUp, about: { lock: name } });
    else {
      const cause = `${givenUp}. End own when stop aborts${pool.canRaiseTtl ? ', or raise sessionTtl' : ''}`;
      const message = escapeControls(`partition ${JSON.stringify(name)} is lost: ${cause}`);
      const error = new LockLostError(message, { reason: 'overdue' });
      this.#loss.abort(error);
      pool.metrics.lostInRelease(this.#hold, error);
      pool.logLoss(name, { reason: 'overdue', finding: 'partition', text: cause });
    }
    this.#end();
    this.#abandon?.();
  }

  #end(hasFailed = false): void {
    if (this.#state === 'over') return;
    const hasWorked = this.#state === 'working';
    this.#state = 'over';
    this.#limit?.cancel();
    this.#forgetClosing();
    // Whatever `own` has left running must not go on without the lock.
    if (hasWorked) this.#stop.abort(undefined);
    this.#ended(hasFailed);
  }
}
