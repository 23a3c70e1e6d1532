/** How much each part measures. Times are milliseconds. */
export interface Sizes {
  readonly idleClients: number;
  /** Of `pairs`, and for how long their load does not count. */
  readonly callers: number;
  readonly warmMs: number;
  /** Samples of each figure. */
  readonly rounds: number;
  /** The time of a sample. */
  readonly windowMs: number;
  /** For how long the number of connections must be steady. */
  readonly steadyMs: number;
  /** Clients in one process, at most. */
  readonly clientsPerProcess: number;
}

export const fullSizes: Sizes = {
  idleClients: 5_000,
  callers: 256,
  // Busy clients of Holdfast take about 15 s to move to the leader.
  warmMs: 25_000,
  rounds: 3,
  // The heartbeat interval of etcd and ZooKeeper.
  windowMs: 3_333,
  steadyMs: 1_500,
  clientsPerProcess: 1_000,
};

/** Shows that every part works. Its figures mean little. */
export const quickSizes: Sizes = {
  ...fullSizes,
  idleClients: 20,
  callers: 8,
  warmMs: 500,
  rounds: 1,
  windowMs: 500,
  steadyMs: 200,
};
