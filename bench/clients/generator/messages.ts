/** The session TTL of all clients: the default of Holdfast. */
export const ttlMs = 10_000;

/** The service that the clients of a generator use. */
export type Target =
  | {
      readonly kind: 'holdfast';
      /** The built checkout whose library is loaded. */
      readonly root: string;
      /** The directory with the certificate of the clients. */
      readonly tls?: string | undefined;
    }
  | {
      readonly kind: 'etcd' | 'zookeeper' | 'redlock';
      /** The folder in which the client is installed. */
      readonly packages: string;
    };

export interface GeneratorSettings {
  readonly target: Target;
  /** `host:port` of all servers. */
  readonly endpoints: readonly string[];
  /** Begins the names of all locks of this generator. */
  readonly prefix: string;
}

type Nothing = Record<string, never>;

export interface Commands {
  /** Connects more clients. With `holds`, each takes a lock. */
  readonly connect: { readonly count: number; readonly holds: boolean };
  /** From now on, each client makes about one pair a second, and further sessions are opened and closed. */
  readonly activate: { readonly sessionsPerSecond: number };
  /** Waits until each holder has lost its lock, or has had a heartbeat acknowledged that it sent after `sinceMs`. */
  readonly confirm: { readonly sinceMs: number };
  /** The pairs, and the number of sessions that were opened and closed, since the previous such command. */
  readonly activity: Nothing;
  /** Compares what the holders believe with the locks in the cluster. */
  readonly audit: Nothing;
  /** Those that the last audit found without a lock take it again. */
  readonly retake: Nothing;
  /** Connects clients, each of which then makes one pair after the other. */
  readonly startCallers: { readonly count: number };
  /** The pairs of these clients so far. Fails if one of their calls has. */
  readonly countPairs: Nothing;
  /** Opens and closes sessions over connections that it keeps for the next such command. */
  readonly churn: { readonly connections: number; readonly windowMs: number };
  /** Opens sessions over light connections, and sends their heartbeats from then on. */
  readonly openSessions: { readonly count: number };
  /** Like `confirm`, for these sessions. */
  readonly confirmSessions: { readonly sinceMs: number };
}

export interface Answers {
  readonly connect: Nothing;
  readonly activate: Nothing;
  /** `undecided`: holders for which neither has happened in time. */
  readonly confirm: { readonly undecided: number };
  readonly activity: Activity & { readonly sessions: number };
  readonly audit: Losses;
  readonly retake: Nothing;
  readonly startCallers: Nothing;
  readonly countPairs: { readonly pairs: number };
  readonly churn: { readonly closed: number; readonly elapsedMs: number };
  readonly openSessions: Nothing;
  readonly confirmSessions: SessionsReport;
}

export interface Activity {
  readonly pairsMs: readonly number[];
  /** Counts from the first attempt, and includes acquires that have not ended. */
  readonly longestWaitMs: number;
  readonly failures: number;
}

export interface Losses {
  /** Locks that either the holder or the cluster says are lost. */
  readonly lost: number;
  /** Of these, the locks that the cluster no longer has, while the holder believes that it holds them. */
  readonly unnoticed: number;
}

export interface SessionsReport {
  readonly ended: number;
  readonly undecided: number;
  /** The longest time from sending an acknowledged heartbeat of a session until its next acknowledgement arrived. */
  readonly longestGapMs: number;
}
