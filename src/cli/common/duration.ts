import { durationMs } from '../../config/index.ts';
import { usageFailure } from '../output/exit-codes.ts';

/**
 * Returns the parser of a duration flag. A number without a unit is refused, because a wrong guess could make a lock
 * expire too early.
 */
export function durationFlag(flag: string): (text: string) => number {
  return (text) => {
    const ms = durationMs(text);
    if (ms === undefined) throw usageFailure(`${flag}: expected a duration such as 250ms, 5s, 2m or 1h, got "${text}"`);
    return ms;
  };
}

/** Formats milliseconds for display, such as `1.2 s` or `340 ms`. */
export const formatDuration = (ms: number): string =>
  ms < 1_000 ? `${Math.round(ms)} ms` : `${(ms / 1_000).toFixed(1)} s`;
