import { FencedError, LockError, ShuttingDownError, UpgradePendingError } from '../../errors.ts';
import { type Failure, type Query, timeoutError } from '../../gateway/index.ts';
import { type Clock, type Timer, whenAborted } from '../../platform/index.ts';
import { errorForAnswer } from '../../session/index.ts';
import { cancelledError } from '../arguments.ts';
import { acquireHandle, answerTo, exclusiveTarget, type LockContext, type LockHandle } from '../locks/index.ts';
import { decodeResult } from '../queries/index.ts';
import { textOf, valueIn } from './result-text.ts';

/** What `singleFlight` resolves with. */
export interface SingleFlightResult<T> {
  /** Whether the `work` of this call has computed the value. */
  readonly ran: boolean;
  /** What the work has returned. Each caller gets a copy of its own. */
  readonly value: T;
}

/** The components that a flight uses. */
export interface FlightContext extends LockContext {
  readonly clock: Clock;
  readonly ask: (query: Query) => Promise<{ readonly value: unknown }>;
  /** Resolves when the cluster has the feature level for results. */
  readonly reachLevel: () => Promise<void>;
  /** The quota of results is used up. */
  readonly notKept: (key: string) => void;
}

/** The checked arguments of one call. */
interface Call {
  readonly work: (handle: LockHandle) => unknown;
  readonly keepMs: number;
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal | undefined;
}

interface Caller extends Call {
  readonly resolve: (result: SingleFlightResult<unknown>) => void;
  readonly reject: (error: unknown) => void;
  /** Removes its timer and its listener. */
  readonly endWait: () => void;
  /**
   * The token of the result that its first read found, or 0 if there was none. A result with a higher token was published
   * during the call, so the caller gets it even if it is not kept. Undefined before that read.
   */
  seen: number | undefined;
}

/** How often waiters look for a result, in milliseconds. Usually the lock reaches them first, but not behind a dead waiter. */
const pollMs = 1_000;

/** How long to rest after an error that may pass, in milliseconds. */
const restMs = 200;

const unanswered: Failure = { code: 'CONNECTION', text: 'the cluster has not answered in time' };

/**
 * The callers of one process for one key. They share their reads, and one request for the lock of that name. The holder of
 * the lock reads once more, and runs the work only if there is no result for it.
 */
export class Flight {
  readonly #key: string;
  readonly #shown: string;
  readonly #context: FlightContext;
  readonly #ended: () => void;
  /** The callers that wait, in the order of their calls. One whose work runs is not among them. */
  readonly #waiting = new Set<Caller>();
  /** The newest read, and the same while it has not been sent yet. */
  #lastRead: Promise<unknown> = Promise.resolve();
  #unsentRead: Promise<void> | undefined;
  /** Aborts the current attempt when no caller waits any more. */
  #attempt: AbortController | undefined;
  /** Whether the request is in the queue of the lock, or work runs here. */
  #isBusy = false;
  #isStopped = false;

  /** `ended`: no caller is left, and none may join any more. */
  constructor(key: string, context: FlightContext, ended: () => void) {
    this.#key = key;
    this.#shown = `single flight ${JSON.stringify(key)}`;
    this.#context = context;
    this.#ended = ended;
  }

  join(call: Call): Promise<SingleFlightResult<unknown>> {
    const { clock, pool } = this.#context;
    const { signal, timeoutMs } = call;
    return new Promise((resolve, reject) => {
      const what = `waiting for ${this.#shown}`;
      const abort = (): void => this.#reject([caller], cancelledError({ signal, what, outcome: 'not-applied' }));
      const timer =
        timeoutMs === undefined ? undefined : clock.after(timeoutMs || pool.ttlMs, () => this.#late(caller));
      const forget = signal && whenAborted(signal, abort);
      const endWait = (): void => {
        timer?.cancel();
        forget?.();
      };
      const caller: Caller = { ...call, resolve, reject, endWait, seen: undefined };
      this.#waiting.add(caller);
      if (this.#attempt === undefined) void this.#serve();
      else this.#look();
    });
  }

  async #serve(): Promise<void> {
    const { pool, clock } = this.#context;
    const poll = (): Timer =>
      clock.after(pollMs, () => {
        this.#look();
        polling = poll();
      });
    let polling = poll();
    const forget = [
      pool.whenRetiring(() => this.#reject(this.#waiting, new ShuttingDownError('this node or client is closing'))),
      // The read is refused with the reason.
      pool.whenStopped(() => {
        this.#isStopped = true;
        this.#look();
      }),
    ];
    while (this.#waiting.size > 0) {
      this.#attempt = new AbortController();
      const { signal } = this.#attempt;
      await this.#tryOnce(signal).catch((error: unknown) => (signal.aborted ? undefined : this.#failed(error)));
      this.#isBusy = false;
    }
    polling.cancel();
    for (const each of forget) each();
    this.#ended();
  }

  async #tryOnce(signal: AbortSignal): Promise<void> {
    const context = this.#context;
    await this.#read();
    if (signal.aborted) return;
    const onQueued = (): void => void (signal === this.#attempt?.signal && this.#becomeBusy());
    const handle = await acquireHandle(context, exclusiveTarget(this.#key, context), { signal, onQueued });
    this.#isBusy = false;
    try {
      await this.#read();
      // Only under the lock, so that a caller who may not use the key does not end the chance to roll back.
      if (this.#waiting.size > 0) await context.reachLevel();
      const runner = [...this.#waiting].find(({ seen }) => seen !== undefined);
      if (runner === undefined) return;
      if (!handle.isHeld) return await this.#rest();
      this.#remove(runner);
      this.#becomeBusy();
      // Work that has lost its lock cannot publish, and may never end. The other callers do not wait for it.
      const lost = new Promise((resolve) => handle.once('lost', resolve));
      await Promise.race([this.#run(runner, handle).then(runner.resolve, runner.reject), lost]);
    } finally {
      // Not awaited, because without a leader that would take a session TTL.
      void handle[Symbol.asyncDispose]();
    }
  }

  async #run({ work, keepMs }: Caller, handle: LockHandle): Promise<SingleFlightResult<unknown>> {
    const [name, shown] = [this.#key, this.#shown];
    const value = textOf(await work(handle), shown);
    if (handle.loss !== undefined) throw handle.loss;
    // Those who join from now on may have called after the publication, so a read decides for them.
    const concurrent = [...this.#waiting];
    const guard = { name, token: handle.fencingToken };
    const params = {
      body: { kind: 'publish', ...guard, value, keepMs },
      undone: `${shown} was not published`,
    } as const;
    try {
      const answer = await answerTo(this.#context.pool, params, { signal: undefined, what: shown });
      if (answer.kind !== 'published' && answer.kind !== 'limit-exceeded')
        throw errorForAnswer({ name, guard, shown }, answer);
      if (answer.kind !== 'published' || answer.keepMs < keepMs) this.#context.notKept(name);
    } catch (error) {
      // If the lock is lost, this rejects with that loss, as `use` does.
      if (error instanceof FencedError || handle.signal.aborted) await handle.release();
      throw handle.loss ?? error;
    }
    for (const caller of concurrent) this.#resolve(caller, value);
    for (const caller of this.#waiting) if ((caller.seen ?? guard.token) < guard.token) this.#resolve(caller, value);
    return { ran: true, value: valueIn(value) };
  }

  /** Resolves after a read that is sent after this call. Only one is under way at a time. */
  #read(): Promise<void> {
    if (this.#unsentRead !== undefined) return this.#unsentRead;
    this.#unsentRead = this.#lastRead.then(() => {
      this.#unsentRead = undefined;
      return this.#sendRead([...this.#waiting]);
    });
    this.#lastRead = this.#unsentRead.catch(() => undefined);
    return this.#unsentRead;
  }

  async #sendRead(callers: readonly Caller[]): Promise<void> {
    if (callers.length === 0) return;
    const query = { kind: 'result', name: this.#key, consistency: 'linearizable' } as const;
    const result = decodeResult((await this.#context.ask(query)).value);
    for (const caller of callers) {
      caller.seen ??= result?.token ?? 0;
      if (result !== null && (result.isKept || result.token > caller.seen)) this.#resolve(caller, result.value);
    }
    if (this.#isBusy) this.#becomeBusy();
  }

  /** Reads beside the current attempt. After an error that may pass, the next poll does so again. */
  #look(): void {
    this.#read().catch((error: unknown) => void (this.#mayPass(error) || this.#reject(this.#waiting, error)));
  }

  #becomeBusy(): void {
    this.#isBusy = true;
    for (const caller of this.#waiting) if (caller.timeoutMs === 0 && caller.seen !== undefined) this.#late(caller);
  }

  async #failed(error: unknown): Promise<void> {
    this.#isBusy = false;
    if (this.#mayPass(error)) await this.#rest();
    else this.#reject(this.#waiting, error);
  }

  #mayPass(error: unknown): boolean {
    return !this.#isStopped && error instanceof LockError && error.retryable && !(error instanceof UpgradePendingError);
  }

  #rest(): Promise<void> {
    return new Promise((resolve) => this.#context.clock.after(restMs, resolve));
  }

  /** Without a cause, a `TimeoutError` means that another caller had the lock. */
  #late(caller: Caller): void {
    const cause = this.#context.pool.outage ?? (this.#isBusy ? undefined : unanswered);
    const text = `${this.#shown} had no result within ${caller.timeoutMs} ms`;
    this.#reject([caller], timeoutError(text, 'not-applied', cause));
  }

  #resolve(caller: Caller, text: string): void {
    const value = valueIn(text);
    if (this.#remove(caller)) caller.resolve({ ran: false, value });
  }

  #reject(callers: Iterable<Caller>, error: unknown): void {
    for (const caller of callers) if (this.#remove(caller)) caller.reject(error);
  }

  #remove(caller: Caller): boolean {
    if (!this.#waiting.delete(caller)) return false;
    caller.endWait();
    if (this.#waiting.size === 0) this.#attempt?.abort();
    return true;
  }
}
