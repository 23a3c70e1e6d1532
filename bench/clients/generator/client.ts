/** One client of a service, with a connection and a session of its own. No two clients use the same name. */
export interface BenchClient {
  acquire(name: string): Promise<BenchLock>;
  /** The tokens that the cluster has for these names, which all begin with `prefix`. */
  tokens(prefix: string, names: readonly string[]): Promise<ReadonlyMap<string, string>>;
  close(): Promise<void>;
}

export interface BenchLock {
  /** Differs between grants. */
  readonly token: string;
  /** Whether the client has reported the loss. */
  isLost(): boolean;
  release(): Promise<unknown>;
}

export type Connect = () => Promise<BenchClient>;
