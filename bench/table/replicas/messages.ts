export interface ReplicaSettings {
  readonly root: string;
  readonly endpoints: readonly string[];
  /** Calls a second, of all replicas together. */
  readonly rate: number;
}

export interface ReplicaCommands {
  /** Adds replicas. Each joins the election, takes a lock to keep, and makes this many pairs. */
  readonly add: { readonly count: number; readonly pairs: number };
  /** Calls arrive from `begin` to `end`. */
  readonly begin: object;
  readonly end: object;
}

export interface ReplicaAnswers {
  readonly add: object;
  readonly begin: object;
  readonly end: { readonly offered: number; readonly failed: number; readonly lost: number };
}
