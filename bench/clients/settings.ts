export const faultNames = ['kill', 'freeze', 'rolling'] as const;

export type FaultName = (typeof faultNames)[number];

/** How much each part measures. Times are milliseconds. */
export interface Sizes {
  /** Of `failover` and `restart`. */
  readonly clients: number;
  /** How many in a hundred of those make pairs. With 0, no sessions are opened either. */
  readonly activePercent: number;
  readonly idleClients: number;
  readonly connectClients: number;
  /** Of `pairs`, and for how long their load does not count. */
  readonly callers: number;
  readonly warmMs: number;
  /** Of `crowd`. */
  readonly sessions: number;
  /** Runs of each fault with this checkout, and with each other subject. In `restart`, all have `runs`. */
  readonly runs: number;
  readonly otherRuns: number;
  /** Samples of all other figures. */
  readonly rounds: number;
  /** The time of a sample. */
  readonly windowMs: number;
  /** For how long the number of connections must be steady. */
  readonly steadyMs: number;
  /** Between the restarts of a rolling update, and before each of `restart`. */
  readonly pauseMs: number;
  /** A node that takes longer to stop is killed. */
  readonly killAfterMs: number;
  /** Clients in one process, at most. */
  readonly clientsPerProcess: number;
}

export const fullSizes: Sizes = {
  clients: 3_000,
  activePercent: 10,
  idleClients: 5_000,
  connectClients: 500,
  callers: 256,
  // Busy clients of Holdfast take about 15 s to move to the leader.
  warmMs: 25_000,
  sessions: 100_000,
  runs: 10,
  otherRuns: 1,
  rounds: 3,
  // The heartbeat interval of etcd and ZooKeeper.
  windowMs: 3_333,
  steadyMs: 1_500,
  pauseMs: 0,
  killAfterMs: 60_000,
  clientsPerProcess: 1_000,
};

/** Shows that every part works. Its figures mean little. */
export const quickSizes: Sizes = {
  ...fullSizes,
  clients: 20,
  idleClients: 20,
  connectClients: 20,
  callers: 8,
  warmMs: 500,
  sessions: 1_100,
  runs: 1,
  rounds: 1,
  windowMs: 500,
  steadyMs: 200,
};
