import type { LockLostError } from '../../../src/errors.ts';
import type { NodeClock } from '../../../src/testing/index.ts';
import { causesIn, type NamedCause } from '../losses/named-causes.ts';

/** No simulated clock runs faster. */
const rateMax = 1.25;

/** O18: what the losses of one worker say about its own process is true. */
export class LossChecker {
  readonly #clock: NodeClock;
  readonly #application: Pauses;
  readonly #thread: Pauses | undefined;

  constructor(application: NodeClock, thread: NodeClock | undefined) {
    this.#clock = application;
    this.#application = new Pauses(application);
    this.#thread = thread && new Pauses(thread);
  }

  /** `sinceMs`: how long ago the last acknowledged heartbeat can have been sent at most. */
  judge({ message, reason }: LockLostError, sinceMs: number): readonly Verdict[] {
    const [loopMs, threadMs] = [this.#application.totalMs(sinceMs), this.#thread?.totalMs(sinceMs) ?? 0];
    const isTrue = ({ cause, ms }: NamedCause): boolean => {
      if (cause === 'blocked' || cause === 'blocked or stopped') return ms <= loopMs;
      if (cause === 'stopped') return ms <= Math.min(loopMs, threadMs);
      if (cause === 'thread stopped') return ms <= threadMs;
      if (cause === 'suspended') return ms <= this.#clock.sleptMs * rateMax;
      if (cause === 'maxHold') return reason === 'overdue' && ms > 0;
      return cause !== 'operator' || reason === 'forced';
    };
    return causesIn(message).map((named) => ({ ...named, isTrue: isTrue(named) }));
  }
}

interface Verdict extends NamedCause {
  readonly isTrue: boolean;
}

/** Records the pauses of an event loop by its own clock, whichever fault causes them. */
class Pauses {
  readonly #clock: NodeClock;
  readonly #past: { readonly endedAt: number; readonly ms: number }[] = [];
  #since: number | undefined;

  constructor(clock: NodeClock) {
    this.#clock = clock;
    for (const method of ['pause', 'unpause', 'resume'] as const) {
      const call = clock[method].bind(clock);
      clock[method] = () => {
        if (method === 'pause') this.#since ??= clock.now();
        else this.#end();
        call();
      };
    }
  }

  /** The whole length of all pauses that reach into the last `sinceMs`, rounded up. */
  totalMs(sinceMs: number): number {
    const now = this.#clock.now();
    const recent = this.#past.filter(({ endedAt }) => endedAt >= now - sinceMs);
    return Math.ceil(recent.reduce((sum, { ms }) => sum + ms, now - (this.#since ?? now)));
  }

  #end(): void {
    const endedAt = this.#clock.now();
    if (this.#since !== undefined) this.#past.push({ endedAt, ms: endedAt - this.#since });
    this.#since = undefined;
  }
}
