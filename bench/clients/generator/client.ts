/** One client of a service, with a connection and a session of its own. No two clients use the same name. */
export interface BenchClient {
  acquire(name: string): Promise<BenchLock>;
  /** The tokens that the cluster has for these names, which all begin with `prefix`. */
  tokens(prefix: string, names: readonly string[]): Promise<ReadonlyMap<string, string>>;
  /** Whether it opens a new session by itself after a loss. */
  readonly renewsSession: boolean;
  close(): Promise<void>;
}

export interface BenchLock {
  /** Differs between grants. */
  readonly token: string;
  /** Whether the client has reported the loss. */
  isLost(): boolean;
  /** Whether a heartbeat that was sent after this time of `nowMs` has been acknowledged. */
  isConfirmedSince(sinceMs: number): boolean;
  release(): Promise<unknown>;
}

export type Connect = () => Promise<BenchClient>;
