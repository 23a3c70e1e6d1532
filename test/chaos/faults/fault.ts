import type { RandomStream } from '../../../src/testing/index.ts';
import type { HistoryWriter } from '../history-writer.ts';
import type { Host } from '../host.ts';
import type { Hosts } from '../hosts.ts';
import type { Problems } from '../problems.ts';
import type { Tally } from '../tally.ts';

export const faultKinds = ['kill', 'pause', 'partition', 'disk', 'clock', 'members', 'power'] as const;

export type FaultKind = (typeof faultKinds)[number];

/** The cluster, and the random stream of the fault. */
export interface FaultContext {
  readonly cluster: Hosts;
  readonly history: HistoryWriter;
  readonly problems: Problems;
  readonly tally: Tally;
  readonly random: RandomStream;
  /** Waits for this time in milliseconds, or until the faults must end. */
  readonly rest: (ms: number) => Promise<void>;
}

/** The result of one fault. */
export interface FaultResult {
  /** For example `kill the leader`. */
  readonly what: string;
  /**
   * Whether an effect was observed: a process ended or stopped, bytes were held back, a call failed, a clock jumped, or
   * a write was lost.
   */
  readonly acted: boolean;
}

/** Injects one fault, waits, and ends it. */
export type Injector = (context: FaultContext) => Promise<FaultResult>;

export const namesOf = (hosts: readonly Host[]): string => hosts.map(({ name }) => name).join(' and ');
