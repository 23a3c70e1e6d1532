import { leftoverLocksIn } from '../../gateway/index.ts';
import { type Logger, report, sleep, whenAborted } from '../../platform/index.ts';
import type { SessionDeps } from '../requests/request-session.ts';
import type { AcquireOutcome } from './acquisition.ts';

interface LeftoversDeps extends Pick<SessionDeps, 'gateway' | 'clock' | 'ttlMs'> {
  readonly logger: Logger;
  /** See `SessionPool.whenStopped`. */
  readonly whenStopped: (listener: () => void) => () => void;
}

/** The limits that a caller has set itself. */
interface CallLimits {
  /** On the monotonic clock; `Infinity` without a timeout. */
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
}

/** How often a call that waits asks the node again, in milliseconds. */
const pollMs = 100;

const text =
  'a call has timed out at a lock of an earlier process that has not returned to this shared node. If that process was ' +
  'killed, its lock is free once the node has run for a whole sessionTtl: give the call a longer timeout, or none';

/**
 * The locks that a shared node has found at its start, and whose holders have not returned.
 *
 * Nobody knows when a killed run has ended, so each start gives its session a whole TTL again. A script that tries such a lock and
 * exits would never see it free. So a try waits until the holder has returned or its session has expired.
 */
export class Leftovers {
  readonly #deps: LeftoversDeps;
  /** Undefined until the node has answered. Only a name that is in it causes another question. */
  #names: ReadonlySet<string> | undefined;
  #answeredAt = 0;
  #asking: Promise<boolean> | undefined;
  #hasWarned = false;

  constructor(deps: LeftoversDeps) {
    this.#deps = deps;
  }

  /** Whether one of these locks is left over at the moment. False if the node does not tell. */
  async include(names: readonly string[]): Promise<boolean> {
    return this.#mayInclude(names) && (await this.#ask()) && this.#leftoverIn(names) !== undefined;
  }

  /**
   * For a try that has found these locks busy. Waits while one of them is left over, and resolves to whether to try again. That
   * is also true after the signal or a close, so that the next try fails in the usual way.
   */
  async outlast(names: readonly string[], { deadline, signal }: CallLimits): Promise<boolean> {
    if (!this.#mayInclude(names)) return false;
    const { clock, whenStopped } = this.#deps;
    const ended = Promise.withResolvers<'ended' | 'timeout'>();
    const timer = Number.isFinite(deadline)
      ? clock.after(Math.max(0, deadline - clock.now()), () => ended.resolve('timeout'))
      : undefined;
    const end = (): void => ended.resolve('ended');
    if (signal?.aborted === true) end();
    const forget = [whenStopped(end), signal?.aborted === false ? whenAborted(signal, end) : undefined];
    let isWaiting = true;
    const outcome = await Promise.race([ended.promise, this.#poll(names, () => isWaiting)]);
    isWaiting = false;
    timer?.cancel();
    for (const each of forget) each?.();
    if (outcome === 'timeout') this.#warn(names);
    return outcome === 'ended' && clock.now() < deadline;
  }

  /**
   * Warns once if an acquire times out at such a lock. Returns what to call in place of `done`. A script may exit as soon as it is
   * refused, so the node is asked along with the acquire.
   */
  watch<O extends AcquireOutcome>(names: readonly string[], done: (outcome: O) => void): (outcome: O) => void {
    if (this.#hasWarned || !this.#mayInclude(names)) return done;
    void this.#ask();
    return (outcome) => {
      const ending: AcquireOutcome = outcome;
      if (ending.kind === 'given-up' && ending.why.kind === 'timeout') this.#warn(names);
      done(outcome);
    };
  }

  async #poll(names: readonly string[], isWaiting: () => boolean): Promise<'ended' | 'none'> {
    let wasLeftOver = this.#leftoverIn(names) !== undefined;
    while (isWaiting() && (await this.include(names))) {
      wasLeftOver = true;
      await sleep(this.#deps.clock, pollMs);
    }
    return wasLeftOver ? 'ended' : 'none';
  }

  #mayInclude(names: readonly string[]): boolean {
    return this.#names === undefined || this.#leftoverIn(names) !== undefined;
  }

  #leftoverIn(names: readonly string[]): string | undefined {
    return names.find((name) => this.#names?.has(name));
  }

  /** Resolves to whether the node has answered. Callers share the question that is under way. */
  #ask(): Promise<boolean> {
    if (this.#asking !== undefined) return this.#asking;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#asking = promise;
    this.#deps.gateway.query({ kind: 'status' }, (outcome) => {
      this.#asking = undefined;
      resolve(outcome.ok);
      if (!outcome.ok) return;
      this.#names = new Set(leftoverLocksIn(outcome.value));
      this.#answeredAt = this.#deps.clock.now();
    });
    return promise;
  }

  #warn(names: readonly string[]): void {
    const lock = this.#leftoverIn(names);
    const hasExpired = this.#deps.clock.now() - this.#answeredAt > this.#deps.ttlMs;
    if (lock === undefined || hasExpired || this.#hasWarned) return;
    this.#hasWarned = true;
    report(this.#deps.logger, { logLevel: 'warn', text, about: { lock } });
  }
}
