import { CancelledError, TimeoutError } from '../../errors.ts';
import { errorFor, type OutageSource, withOutage } from '../../gateway/index.ts';
import { type Clock, reasonOf, rethrow, whenAborted } from '../../platform/index.ts';

/** What a `TickWait` needs to know of the node or client. */
export interface TickWaitDeps {
  readonly clock: Clock;
  readonly pool: OutageSource & { whenStopped(listener: () => void): () => void };
}

/** How long to rest after an error, in milliseconds: some come at once. */
const restMs = 200;

/**
 * The time before the work of `oncePerTick` begins. It has several steps: reads, an acquire, and rests after errors. They
 * share one deadline and one signal.
 */
export class TickWait {
  readonly #deps: TickWaitDeps;
  readonly #job: string;
  readonly #timeout: number;
  readonly #signal: AbortSignal | undefined;
  readonly #until: number;
  readonly #forgetPool: () => void;
  #isStopped = false;
  #wake: (() => void) | undefined;

  /** A `timeout` of 0 or less allows one attempt, whose steps have their own limits. */
  constructor(deps: TickWaitDeps, job: string, timeout: number, signal: AbortSignal | undefined) {
    this.#deps = deps;
    this.#job = job;
    this.#timeout = timeout;
    this.#signal = signal;
    this.#until = deps.clock.now() + timeout;
    this.#forgetPool = deps.pool.whenStopped(() => {
      this.#isStopped = true;
      this.#wake?.();
    });
  }

  /** Whether the node or client has closed or failed since the call. */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  get isOver(): boolean {
    return this.#deps.clock.now() >= this.#until;
  }

  /** The `timeout` for an acquire that begins now. */
  get leftMs(): number | undefined {
    if (this.#timeout <= 0) return 0;
    const leftMs = Math.max(1, Math.ceil(this.#until - this.#deps.clock.now()));
    return leftMs > Number.MAX_SAFE_INTEGER ? undefined : leftMs;
  }

  /** Settles as the step does, but rejects at the deadline and when the signal aborts. */
  limit<T>(step: () => Promise<T>): Promise<T> {
    const { leftMs = 0 } = this;
    return this.#race(step, leftMs > 0 ? leftMs : undefined);
  }

  /** Waits a moment, but not beyond the deadline, the signal or the end of the node or client. */
  async rest(): Promise<void> {
    if (this.#isStopped) return;
    const woken = new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    const timer = this.#deps.clock.after(Math.min(restMs, this.leftMs ?? restMs), () => this.#wake?.());
    await this.#race(() => woken, undefined).finally(() => timer.cancel());
  }

  end(): void {
    this.#forgetPool();
  }

  #race<T>(step: () => Promise<T>, limitMs: number | undefined): Promise<T> {
    const signal = this.#signal;
    if (signal?.aborted === true) return Promise.reject(cancelled(signal));
    return new Promise<T>((resolve, reject) => {
      const forget = signal && whenAborted(signal, () => fail(cancelled(signal)));
      const timer = limitMs === undefined ? undefined : this.#deps.clock.after(limitMs, () => fail(this.#late()));
      const cleanUp = (): void => {
        forget?.();
        timer?.cancel();
      };
      const fail = (error: unknown): void => {
        cleanUp();
        reject(error);
      };
      step().then(resolve, reject).finally(cleanUp);
    }).catch(rethrow);
  }

  /** It always has a cause, because a `TimeoutError` without one means that the lock was busy. */
  #late(): TimeoutError {
    const { outage } = this.#deps.pool;
    const text = `job ${JSON.stringify(this.#job)} could not begin within ${this.#timeout} ms`;
    const why = outage ?? { code: 'CONNECTION', text: 'the cluster has not answered in time' };
    return new TimeoutError(withOutage(text, why), { cause: errorFor(why) });
  }
}

const cancelled = (signal: AbortSignal): CancelledError =>
  new CancelledError('the signal of oncePerTick aborted', { cause: reasonOf(signal) });
