import { whenAborted } from './abort-signals.ts';
import type { Clock, Timer } from './clock.ts';
import { type Logger, report } from './logger.ts';

/** After this time a silent call looks as if it hung. New clusters usually form in less. Milliseconds. */
const usualWarnAfterMs = 5_000;

/** A call that opens a node or client, and waits for the cluster. */
export interface Opening {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly readyTimeout: number;
  readonly signal?: AbortSignal | undefined;
  /** For a start that is slower by design. Milliseconds. */
  readonly warnAfterMs?: number;
  /** Node id or client label. */
  readonly label: string;
  /** Why it is not ready after this many milliseconds. */
  readonly reason: (ms: number) => Error;
}

/**
 * Calls `fail` with the reason after `readyTimeout`, or when the signal aborts; never within this call. If the call waits
 * for long, the reason is reported before that. Cancel the timer when the call ends.
 */
export function limitOpening(
  { clock, logger, readyTimeout, signal, label, reason, warnAfterMs = usualWarnAfterMs }: Opening,
  fail: (why: Error) => void,
): Timer {
  const slow = clock.after(warnAfterMs, () => {
    const text = `${reason(warnAfterMs).message}; still trying, for up to ${readyTimeout} ms`;
    report(logger, { logLevel: 'info', text, about: { label } });
  });
  const startedAt = clock.now();
  const cancel = (): void => {
    slow.cancel();
    late.cancel();
    forget?.();
  };
  const giveUp = (ms: number): void => {
    cancel();
    fail(reason(ms));
  };
  const limitMs = signal?.aborted === true ? 0 : readyTimeout;
  const late = clock.after(limitMs, () => giveUp(limitMs));
  const forget = signal?.aborted === false ? whenAborted(signal, () => giveUp(clock.now() - startedAt)) : undefined;
  return { cancel };
}
