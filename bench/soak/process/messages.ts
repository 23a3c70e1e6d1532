/** What a process of the soak is. */
export type Role =
  | {
      readonly kind: 'node';
      readonly nodeId: string;
      readonly members: Readonly<Record<string, string>>;
      readonly dataDir: string;
      readonly thread: boolean;
    }
  /** One client that stays, and many that come and go. */
  | { readonly kind: 'clients'; readonly endpoints: readonly string[] }
  /** A client that holds and waits until it is killed. */
  | { readonly kind: 'victim'; readonly endpoints: readonly string[] };

export interface ProcessSettings {
  readonly root: string;
  readonly role: Role;
  /** Divides all pauses. */
  readonly speed: number;
}

/** After a garbage collection, summed over all threads that run JavaScript. */
export interface Memory {
  readonly heapBytes: number;
  readonly externalBytes: number;
  readonly threads: number;
}

/** How often each thing happened. */
export type Counts = Readonly<Record<string, number>>;

type Nothing = Record<string, never>;

export interface Commands {
  readonly memory: Nothing;
  /** Since the last such command. */
  readonly counts: Nothing;
  /** Writes a heap snapshot of each thread, to files whose paths begin with `prefix`. */
  readonly snapshot: { readonly prefix: string };
}

export interface Answers {
  readonly memory: Memory;
  readonly counts: Counts;
  readonly snapshot: Nothing;
}
