/** The settings of a process. */
export interface HostSettings {
  /** The file URL of the library under test. It may be a copy with a planted bug. */
  readonly library: string;
  /** The port of the proxy to each node, by the address of the node. */
  readonly proxyPorts: Readonly<Record<string, number>>;
  /** Allows connections without TLS to other hosts. */
  readonly insecure: boolean;
  readonly role: HostRole;
  readonly threadOptions: ThreadOptions;
}

/** For the node, or for each connection. */
export interface ThreadOptions {
  readonly thread: boolean;
  readonly maxEventLoopBlock?: number;
}

/** A process with an embedded node, or a client. */
export type HostRole =
  | {
      readonly kind: 'node';
      readonly nodeId: string;
      readonly members: Readonly<Record<string, string>>;
      readonly dataDir: string;
      readonly sessionTtl: number;
      readonly electionTimeout: number;
      readonly heartbeatInterval: number;
      /** The path of the debug trace. */
      readonly journal: string;
      /** Low, so that a short run includes snapshots. */
      readonly limits: { readonly checkpointEntries: number; readonly keptEntries: number };
    }
  | { readonly kind: 'client'; readonly endpoints: readonly string[]; readonly connections: readonly Connection[] };

/** A connection of a client process. */
export interface Connection {
  readonly label: string;
  readonly sessionTtl: number;
}

/** The request for one lock. */
export type RequestedPart =
  | { readonly kind: 'exclusive'; readonly name: string }
  | { readonly kind: 'reader-writer'; readonly name: string; readonly mode: 'read' | 'upgradeable' | 'write' }
  | { readonly kind: 'semaphore'; readonly name: string; readonly permits: number; readonly limit: number };

/** `lock` is an ordinary acquire of the same name. */
export interface LeaseQuestion {
  readonly kind: 'lease';
  readonly call: 'tryAcquire' | 'extend' | 'release' | 'lock';
  readonly name: string;
  readonly id: string;
  readonly ttl: number;
}

/** A request of the harness. Each has one answer, unless the process ends. */
export type Question =
  /** `seat` selects the connection of the process. The hold is identified by the number of the request. */
  | { readonly kind: 'acquire'; readonly seat: number; readonly name: string; readonly timeout: number | undefined }
  | { readonly kind: 'try'; readonly seat: number; readonly name: string }
  /** One lock of any kind, or several together. Each hold is identified by the number of the request and its index. */
  | {
      readonly kind: 'acquire-parts';
      readonly seat: number;
      readonly parts: readonly RequestedPart[];
      /** With 0, there is only one attempt. */
      readonly timeout: number | undefined;
      readonly owner?: string | undefined;
      readonly reentrant?: boolean | undefined;
    }
  /** With `timeout` 0, there is only one attempt. */
  | { readonly kind: 'upgrade'; readonly hold: number; readonly timeout: number | undefined }
  | { readonly kind: 'downgrade'; readonly hold: number; readonly to: 'upgradeable' | 'read' }
  | { readonly kind: 'limit'; readonly seat: number; readonly name: string; readonly limit: number }
  /** `part` is the index in the request, 0 by default. */
  | { readonly kind: 'release'; readonly hold: number; readonly part?: number | undefined }
  /** Returns `isHeld` of the handle. */
  | { readonly kind: 'check'; readonly hold: number; readonly part?: number | undefined }
  /** Blocks the event loop until the file exists, and then returns `isHeld` without a turn of the loop. */
  | { readonly kind: 'block'; readonly hold: number; readonly untilFile: string }
  | { readonly kind: 'inspect'; readonly seat: number; readonly name: string }
  | { readonly kind: 'queue'; readonly name: string }
  /** Runs partitions and single flights, and is answered when they have ended after `end-shared-work`. */
  | { readonly kind: 'share-work'; readonly host: string; readonly logPath: string }
  | { readonly kind: 'end-shared-work' }
  | LeaseQuestion
  | { readonly kind: 'clock' }
  | { readonly kind: 'raise-level' }
  | { readonly kind: 'remove-member' | 'add-member'; readonly nodeId: string }
  | { readonly kind: 'status' };

export type Order =
  { readonly kind: 'ask'; readonly id: number; readonly question: Question } | { readonly kind: 'stop' };

/** A holder that `inspect` returned. */
export interface SeenHolder {
  readonly token: number;
  /** The node, or the label of the client, that has the session. */
  readonly home: string;
}

/** A waiter that `inspect` returned. */
export interface SeenSession {
  readonly session: number;
  readonly disconnected?: 'keeps-turn' | 'passed-over' | undefined;
}

export type Answer =
  | { readonly kind: 'granted'; readonly token: number }
  | { readonly kind: 'term'; readonly token: number; readonly remainingMs: number }
  | { readonly kind: 'busy' }
  | { readonly kind: 'released' }
  | { readonly kind: 'done' }
  | { readonly kind: 'checked'; readonly isHeld: boolean }
  | { readonly kind: 'queue'; readonly sessions: readonly SeenSession[] }
  | { readonly kind: 'holders'; readonly holders: readonly SeenHolder[] }
  | { readonly kind: 'clock'; readonly wallMs: number; readonly monotonicMs: number }
  | { readonly kind: 'status'; readonly role: string; readonly term: number }
  | {
      readonly kind: 'error';
      readonly code: string;
      readonly outcome: 'not-applied' | 'applied' | 'unknown';
      readonly text: string;
      /** For `DEADLOCK`. */
      readonly cycle?: readonly { readonly owner: string | null; readonly lock: string }[] | undefined;
      /** For `SEMAPHORE_LIMIT`: the actual number of permits. */
      readonly limit?: number | undefined;
    };

export type Report =
  | { readonly kind: 'ready' }
  | { readonly kind: 'answer'; readonly id: number; readonly answer: Answer }
  /** The node stopped by itself, or could not be opened. */
  | { readonly kind: 'failed'; readonly isQuarantined: boolean; readonly text: string }
  /** The cluster ended a session before the deadline that its holder knows. */
  | { readonly kind: 'early-loss'; readonly name: string; readonly token: number; readonly leftMs: number };
