import type { HoldfastNodeSettings } from '../../adapters/settings.ts';

export interface NodeSettings extends Pick<HoldfastNodeSettings, 'root' | 'nodeId' | 'members' | 'dataDir' | 'limits'> {
  readonly thread: boolean;
}

export type NodeCommands = Record<keyof NodeAnswers, object>;

export interface NodeAnswers {
  readonly status: {
    readonly isLeader: boolean;
    readonly term: number;
    readonly appliedIndex: number;
    readonly snapshots: number;
  };
  /** The longest turn since the last such command, in milliseconds. */
  readonly turn: number;
  /** Bytes after a garbage collection. */
  readonly heap: number;
  /** The number of lines. */
  readonly backup: number;
  /** When a lock was granted. */
  readonly grant: number;
}
