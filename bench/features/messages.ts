import type { HoldfastOptions } from 'holdfast';

/** The ways in which a process with a client reaches the cluster. A node has only `library`. */
export type Way = 'library' | 'express' | 'fastify' | 'fetch' | 'nestjs' | 'cron' | 'sidecar' | 'command';

export interface CallerSettings {
  readonly root: string;
  /** For sockets and files. */
  readonly folder: string;
  readonly endpoints: readonly string[];
  /** Without it, the process has a client. */
  readonly node?: HoldfastOptions;
}

export interface CallerCommands {
  /** Starts what `way` needs, and answers the names of its rows. The first is the plain pair. */
  readonly open: { readonly way: Way };
  /** Runs a row `repeats` times, one after the other. */
  readonly time: { readonly way: Way; readonly row: string; readonly size: number; readonly repeats: number };
  /** Takes this many leases for a day, so that no query meets an empty table. */
  readonly fill: { readonly locks: number };
  readonly role: Record<never, never>;
}

export interface CallerAnswers {
  readonly open: { readonly rows: readonly string[] };
  readonly time: { readonly medianMs: number };
  readonly fill: Record<never, never>;
  readonly role: { readonly isFollower: boolean };
}
