/** The session TTL of all clients: the default of Holdfast. */
export const ttlMs = 10_000;

/** The service that the clients of a generator use. */
export type Target =
  | {
      readonly kind: 'holdfast';
      /** The built checkout whose library is loaded. */
      readonly root: string;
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
  /** Connects more clients, each of which takes a lock. */
  readonly connect: { readonly count: number };
  /** Compares what the holders believe with the locks in the cluster. */
  readonly audit: Nothing;
  /** Connects clients, each of which then makes one pair after the other. */
  readonly startCallers: { readonly count: number };
  /** The pairs of these clients so far. Fails if one of their calls has. */
  readonly countPairs: Nothing;
}

export interface Answers {
  readonly connect: Nothing;
  readonly audit: Losses;
  readonly startCallers: Nothing;
  readonly countPairs: { readonly pairs: number };
}

export interface Losses {
  /** Locks that either the holder or the cluster says are lost. */
  readonly lost: number;
}
