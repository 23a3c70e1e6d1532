/** How long and how often each part measures. Times are milliseconds. */
export interface Sizes {
  /** Pairs with which a cluster is warmed up after its start. */
  readonly warmPairs: number;
  /** Of `pairs`. Each round has new clusters. */
  readonly rounds: number;
  readonly pairs: { readonly warmMs: number; readonly windowMs: number };
  /** For each length of a block, the windows in which the hosts are blocked. */
  readonly blocked: readonly { readonly blockMs: number; readonly windowMs: number; readonly windows: number }[];
  /** In the snapshot. */
  readonly locks: number;
  /** Of the snapshot, with a thread. One without follows the first. */
  readonly installations: number;
  /** Processes with a thread, and as many without. */
  readonly starts: number;
}

export const fullSizes: Sizes = {
  warmPairs: 5_000,
  rounds: 3,
  pairs: { warmMs: 1_000, windowMs: 6_000 },
  blocked: [
    { blockMs: 20, windowMs: 400, windows: 12 },
    { blockMs: 200, windowMs: 800, windows: 8 },
    { blockMs: 2_500, windowMs: 10_000, windows: 3 },
  ],
  locks: 1_000_000,
  installations: 2,
  starts: 7,
};

/** Shows that every part works. Its figures mean little. */
export const quickSizes: Sizes = {
  warmPairs: 100,
  rounds: 1,
  pairs: { warmMs: 250, windowMs: 3_000 },
  blocked: [
    { blockMs: 20, windowMs: 400, windows: 2 },
    { blockMs: 200, windowMs: 800, windows: 2 },
    { blockMs: 2_500, windowMs: 5_000, windows: 1 },
  ],
  locks: 20_000,
  installations: 1,
  starts: 2,
};
