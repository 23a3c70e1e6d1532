import type { LoadProcess } from '../processes/load-process.ts';

/** From where load comes: a process beside the leader, one beside another server, one beside none. */
export type Place = 'leader' | 'follower' | 'remote';

/** A lock service that runs, with the processes that use it. */
export interface Deployment {
  /** All places that load can come from. */
  readonly generators: readonly LoadProcess[];
  /** The three processes over which contenders are spread. */
  readonly three: readonly LoadProcess[];
  /** All processes of the service and of its users, but for their children. */
  readonly pids: readonly number[];
  /** Those of them that serve locks. */
  readonly serverPids: readonly number[];
  /** The load generator at a place as of now. */
  at(place: Place): Promise<LoadProcess>;
  /** A client that can be killed, with a session of ten seconds. If it uses one server only, `at` chooses that. */
  contender(at: number): Promise<LoadProcess>;
  /** SIGKILL of the process that leads; answers when that was. Undefined if it has none that could be spared. */
  killLeader(): Promise<number | undefined>;
  /** Starts what was killed; resolves when it is up to date. */
  restartKilled(): Promise<void>;
  /** Ends everything; also what is broken. */
  close(): Promise<void>;
}
