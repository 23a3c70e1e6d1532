/** A lock that is held. */
export interface Held {
  /** Absent if the service does not tell. */
  readonly isHeld?: boolean;
  /** Resolves when the service has confirmed it. */
  release(): Promise<unknown>;
}

/** A lock that stays held until its client closes. */
export interface KeptLock {
  /** May have to ask the service, and rejects if that fails. */
  isLost(): Promise<boolean>;
}

export type ReadKind = 'verify' | 'inspect' | 'kept-result';

/** Something that was stored in order to be read. */
export interface PreparedRead {
  /** Resolves to whether the answer is right. */
  readonly read: () => Promise<boolean>;
  /** To be released after the last read. */
  readonly held?: Held;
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
  /** Rejects when `signal` aborts. Only Holdfast has it. */
  readonly acquireUntil?: (name: string, signal: AbortSignal) => Promise<Held>;
  /** Acquires a lock, and does whatever the service needs to keep it. */
  keep(name: string): Promise<KeptLock>;
  /** Also gets the lock from other callers in this process. Absent if the service has nothing like that. */
  acquireLocally?(name: string): Promise<Held>;
  /** Only Holdfast has it. */
  readonly prepareRead?: (kind: ReadKind, name: string) => Promise<PreparedRead>;
  /** Only a node of Holdfast has it. */
  readonly backup?: () => AsyncIterable<unknown>;
  status(): Promise<ClientStatus>;
  /** Frees everything. */
  close(): Promise<unknown>;
}
