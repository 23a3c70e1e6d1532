import type { Place } from '../subjects/deployment.ts';

/** How much the workloads do. Times are milliseconds. */
export interface LoadSettings {
  readonly rounds: number;
  /** The measured part of each load. */
  readonly windowMs: number;
  /** The longest window of a turn of `pairs`. */
  readonly turnMs: number;
  /** The most load that a subject gets to become steady. */
  readonly steadyMs: number;
  /** Pairs with which each service is warmed up after its start, or the fewest with which it is steady. */
  readonly warmPairs: number;
  /** What comes before each window and does not count. */
  readonly warmMs: number;
  /** Pairs under way at once, with distinct names. */
  readonly widths: readonly number[];
  /** Where pairs come from. */
  readonly places: readonly Place[];
  /** Waiters for one lock. */
  readonly crowds: readonly number[];
  /** Leaders killed in all rounds together. */
  readonly kills: number;
}

export const defaultSettings: LoadSettings = {
  rounds: 3,
  windowMs: 3_000,
  turnMs: 500,
  steadyMs: 45_000,
  warmPairs: 5_000,
  warmMs: 1_000,
  widths: [1, 16, 64, 256, 1_024],
  places: ['leader', 'follower', 'remote'],
  crowds: [16, 64],
  kills: 20,
};
