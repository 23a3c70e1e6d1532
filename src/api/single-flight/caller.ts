import { type Clock, type Timer, whenAborted } from '../../platform/index.ts';
import { answerMs } from '../../session/index.ts';
import type { LockHandle } from '../locks/index.ts';

/** What `singleFlight` resolves with. */
export interface SingleFlightResult<T> {
  /** Whether the `work` of this call has computed the value. */
  readonly ran: boolean;
  /** What the work has returned. Each caller gets a copy of its own. */
  readonly value: T;
}

/** How a call ends. */
export type Ending = SingleFlightResult<unknown> | { readonly error: unknown };

/** The checked arguments of one call. */
export interface Call {
  /** Never throws synchronously. */
  readonly work: (handle: LockHandle) => Promise<unknown>;
  /** Runs a function in the async context of the call. */
  readonly inContext: <T>(run: () => T) => T;
  /** That of the surrounding `withOwner`. */
  readonly owner: string | undefined;
  readonly keepMs: number;
  readonly holdMsMax: number | undefined;
  readonly sharesErrors: boolean;
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal | undefined;
}

/** All callers of a flight share them. */
export interface CallerDeps {
  readonly clock: Clock;
  /** The time limit of a call with a `timeout` of 0, in milliseconds. */
  readonly ttlMs: number;
  /** Its timeout has passed, or its signal has aborted. */
  readonly givesUp: (caller: Caller, why: 'timeout' | 'signal') => void;
}

/**
 * One call of `singleFlight`. It settles in two steps: `conclude` fixes how it ends, and `settle` tells the caller. Between
 * them, the flight releases its lock or withdraws its request.
 */
export class Caller {
  readonly call: Call;
  /**
   * The token of the result that its first read found, or 0 if there was none. A result with a higher token was published
   * during the call, so the caller gets it even if it is not kept. Undefined before that read.
   */
  seen: number | undefined;
  readonly #deps: CallerDeps;
  readonly #done: (ending: Ending) => void;
  readonly #timers: Timer[] = [];
  readonly #forgetSignal: (() => void) | undefined;
  #ending: Ending | undefined;
  #isSettled = false;

  constructor(call: Call, deps: CallerDeps, done: (ending: Ending) => void) {
    this.call = call;
    this.#deps = deps;
    this.#done = done;
    const { timeoutMs, signal } = call;
    if (timeoutMs !== undefined) {
      this.#timers.push(deps.clock.after(timeoutMs || deps.ttlMs, () => this.#giveUp('timeout')));
    }
    this.#forgetSignal = signal && whenAborted(signal, () => this.#giveUp('signal'));
  }

  /** From now on, its timeout and its signal have no effect. */
  endWait(): void {
    for (const timer of this.#timers) timer.cancel();
    this.#forgetSignal?.();
  }

  conclude(ending: Ending): void {
    this.#ending ??= ending;
  }

  /** Does nothing before `conclude`, or a second time. */
  settle(): void {
    if (this.#ending === undefined || this.#isSettled) return;
    this.#isSettled = true;
    this.endWait();
    this.#done(this.#ending);
  }

  settleWithin(ms: number): void {
    if (!this.#isSettled) this.#timers.push(this.#deps.clock.after(ms, () => this.settle()));
  }

  /** Like an acquire that is given up, it waits only a moment for the cluster. */
  #giveUp(why: 'timeout' | 'signal'): void {
    this.#deps.givesUp(this, why);
    this.settleWithin(answerMs);
  }
}
