import type { BackoffRange } from '../../platform/index.ts';
import type { Timings } from '../options.ts';

/** When a request without an outcome is sent again, after these receipts. */
export const retryMs: Readonly<Record<'accepted' | 'tryThere', number>> = { accepted: 2_000, tryThere: 50 };

/** When it is sent again without a receipt, and when the leader has no space. It doubles each time. */
export const retryBackoff: BackoffRange = { minMs: 250, maxMs: 4_000 };

/**
 * The back-off after `slow-down`. A leader with a slow disk accepts requests only for `diskStallTimeoutMs` from the start of each
 * write. If attempts were further apart than that, each could come too late in its write, again and again.
 */
export const slowDownBackoffFor = ({ diskStallTimeoutMs }: Pick<Timings, 'diskStallTimeoutMs'>): BackoffRange => ({
  ...retryBackoff,
  maxMs: Math.min(retryBackoff.maxMs, diskStallTimeoutMs / 2),
});

/** An older heartbeat is not repeated: its sender may be dead, and the session would last longer. Milliseconds. */
export const beatRepeatMs = 2_000;
