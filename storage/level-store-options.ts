import type { ChainOf } from '../raft/index.ts';
import type { After } from './after.ts';
import type { DirectoryLock } from './directory/directory-lock.ts';

export interface LevelStoreOptions {
  /** A directory for this node alone. It is created if it does not exist, and closed to other users. */
  readonly dataDir: string;
  /** Must match the node for which the directory was created. */
  readonly nodeId: string;
  /** The lock of `dataDir`, from `lockDataDir`. The store closes it at the end. Default: `open` locks the directory. */
  readonly lock?: DirectoryLock | undefined;
  /**
   * The highest feature level that the caller can read. Data of a higher level is refused with `NEWER_FORMAT`. Default: 1.
   */
  readonly levelMax?: number;
  /** For tests. Returns the incarnation for a new directory: 32 unique hexadecimal digits. */
  readonly random?: () => string;
  /** Timers for the watermark and for the timeout of `open`. They must not keep the process alive. */
  readonly after?: After;
  /** For tests. Must be the function that the core uses, because `open` verifies the entries with it. */
  readonly chainOf?: ChainOf;
  /** For tests. Maximum time until the watermark file records a durable index, in milliseconds. Default: 1,000. */
  readonly watermarkIntervalMs?: number;
  /** For tests. Maximum number of durable entries that the watermark file may be behind. Default: 1,000. */
  readonly watermarkEntriesMax?: number;
  /** For tests. `open` fails after this time without progress, in milliseconds. Default: 30,000. */
  readonly openTimeoutMs?: number;
  /**
   * For tests. The amount of data that LevelDB collects in memory and in one write-ahead log, separately for log and
   * table. Default: 16 MiB.
   */
  readonly writeBufferBytes?: number;
  /** The log is moved into segments only if this much disk space stays free. Default: 0. */
  readonly reserveBytes?: number;
  /** Called if the log stays in LevelDB for lack of disk space. */
  readonly postponed?: (reason: string) => void;
}
