import { raisedTokenMax } from './limits.ts';

/** Tokens are counted from this time on: 1 January 2020, in milliseconds since 1970. */
const originMs = 1_577_836_800_000;

/** More tokens than any cluster grants in a second. */
export const tokensPerSecond: number = 2 ** 20;

/**
 * The token after which a cluster begins that is founded at this time, in milliseconds since 1970. So its tokens are above
 * all that clusters founded earlier can have granted until then. It rises in every millisecond, because a cluster can be
 * founded, lost and replaced within a second.
 */
export function tokenFloor(wallMs: number): number {
  const tokens = Math.floor(((wallMs - originMs) * tokensPerSecond) / 1_000);
  return Math.min(raisedTokenMax, Math.max(1, tokens));
}
