import type { Place } from '../subjects/deployment.ts';

/** How much the workloads do. Times are milliseconds. */
export interface LoadSettings {
  readonly rounds: number;
  /** The measured part of each load. */
  readonly windowMs: number;
  /** Pairs with which each service is warmed up after its start. */
  readonly warmPairs: number;
  /** What comes before each window and does not count. */
  readonly warmMs: number;
  /** Pairs under way at once, with distinct names. */
  readonly widths: readonly number[];
  /** Where a burst, or a load that alternates, comes from. */
  readonly places: readonly Place[];
  /** Waiters for one lock. */
  readonly crowds: readonly number[];
  /** Leaders killed in all rounds together. */
  readonly kills: number;
  /** Locks held while memory, restart and catching up are measured. */
  readonly locks: number;
}

export const defaultSettings: LoadSettings = {
  rounds: 3,
  windowMs: 3_000,
  warmPairs: 5_000,
  warmMs: 1_000,
  widths: [1, 16, 64, 256, 1_024],
  places: ['leader', 'follower', 'remote'],
  crowds: [16, 64],
  kills: 20,
  locks: 100_000,
};
