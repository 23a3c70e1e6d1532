/** A lock that is held. */
export interface Held {
  /** Resolves when the service has confirmed it. */
  release(): Promise<unknown>;
}

/** How a place sees itself and its cluster; what a service does not have is absent. */
export interface ClientStatus {
  readonly isLeader: boolean;
  readonly leader?: string | undefined;
  readonly term?: number | undefined;
  readonly commitIndex?: number | undefined;
  readonly appliedIndex?: number | undefined;
  /** How many it has installed, if it counts them. */
  readonly snapshots?: number | undefined;
}

/** One lock service as a load sees it: the only thing that an adapter has to give. */
export interface LockClient {
  /** Waits for its turn, for ever or for `timeoutMs`; rejects if it did not come. */
  acquire(name: string, timeoutMs?: number): Promise<Held>;
  /** Rejects after `timeoutMs`, and cleans up as a user of the service would, so that the lock does not stay held. */
  acquireWithin(name: string, timeoutMs: number): Promise<Held>;
  /** Also gets the lock from other callers in this process. Absent if the service has nothing like that. */
  acquireLocally?(name: string): Promise<Held>;
  status(): Promise<ClientStatus>;
  /** Frees everything. */
  close(): Promise<unknown>;
}
