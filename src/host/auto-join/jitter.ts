import type { Random } from '../../platform/index.ts';

/** A random time from the share `least` of `ms` to all of it. */
export const jittered = (random: Random, ms: number, least: number): number =>
  ms * (least + (1 - least) * (random.u32() / 2 ** 32));
