import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';

const freshMs = 1_000;

/** How long to wait after the unit could not be determined. */
const unitRetryMs = 60_000;

/** Where the numbers come from. On a hanging file system, these calls may never complete. */
export interface SpaceSource {
  blocks(path: string): Promise<FileSystemBlocks>;
  unit(path: string, blocks: number): Promise<BlockUnit>;
}

const system: SpaceSource = { blocks: (path) => statfs(path), unit: unitByDf };

/**
 * The free space of a file system. It is queried at most once per second and never concurrently, so that a hanging file
 * system blocks only one thread. Until there is a new result, the last one is returned.
 */
export class DiskSpace {
  readonly #path: string;
  readonly #source: SpaceSource;
  #bytes: number | undefined;
  #inodes: number | undefined;
  #unit: number | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;
  #unitAskedAt = Number.NEGATIVE_INFINITY;
  #isAsking = false;

  constructor(path: string, source: SpaceSource = system) {
    this.#path = path;
    this.#source = source;
  }

  /**
   * Free bytes that this process may use, as of the last query. Undefined before the first result or if the number is
   * unknown.
   */
  free(): number | undefined {
    const now = performance.now();
    if (!this.#isAsking && now - this.#askedAt >= freshMs) {
      this.#askedAt = now;
      this.#isAsking = true;
      void this.measure().then((bytes) => {
        this.#bytes = bytes;
        this.#isAsking = false;
      });
    }
    return this.#bytes;
  }

  /** Free inodes as of the last query. Undefined if the file system has no fixed number of them, like Btrfs. */
  get freeInodes(): number | undefined {
    return this.#inodes;
  }

  /** Queries the free bytes at once; undefined if the number is unknown. */
  async measure(): Promise<number | undefined> {
    try {
      const found = await this.#source.blocks(this.#path);
      this.#inodes = (found.files ?? 0) > 0 ? found.ffree : undefined;
      this.#unit ??= unitOf(found) ?? (await this.#unitFrom(found.blocks));
      return this.#unit === undefined ? undefined : found.bavail * this.#unit;
    } catch {
      // A missing directory is reported by `DirectoryWatch`. Here the number is just unknown.
      return undefined;
    }
  }
  /** It may fail for once, so it is tried again, but not each time: it starts a program. */
  async #unitFrom(blocks: number): Promise<number | undefined> {
    const now = performance.now();
    if (now - this.#unitAskedAt < unitRetryMs) return undefined;
    this.#unitAskedAt = now;
    const unit = await this.#source.unit(this.#path, blocks);
    return unit === 'unknown' ? undefined : unit;
  }
}

/** The result of `statfs`. Other runtimes than Node.js may lack `frsize`. */
export interface FileSystemBlocks {
  readonly type: number;
  readonly bsize: number;
  readonly frsize?: number;
  readonly blocks: number;
  readonly bavail: number;
  /** All inodes, and the free ones. */
  readonly files?: number;
  readonly ffree?: number;
}

/** Size in bytes of the blocks in which the system counts free space. */
export type BlockUnit = number | 'unknown';

/** File systems that count free space in units of `bsize`: ext2 to ext4, XFS, Btrfs, tmpfs and F2FS. */
const countInBsize = new Set([0xef53, 0x58465342, 0x9123683e, 0x01021994, 0xf2f52010]);

/**
 * The block size in which free space is counted; undefined if only `df` can tell. The correct unit is `frsize`, which
 * not every runtime provides. On some file systems `bsize` is a larger preferred transfer size: by a factor
 * of 256 on ZFS and on host directories in Docker Desktop.
 */
export function unitOf({ type, bsize, frsize }: FileSystemBlocks): number | undefined {
  if (frsize !== undefined && frsize > 0) return frsize;
  // Other systems than Linux have only one block size.
  return process.platform !== 'linux' || countInBsize.has(type) ? bsize : undefined;
}

const dfTimeoutMs = 5_000;

/**
 * Finds the block size of a file system with `blocks` blocks by running `df`. It runs as a separate process, so that a
 * hanging file system does not block this one.
 */
export function unitByDf(path: string, blocks: number): Promise<BlockUnit> {
  return new Promise((resolve) => {
    const env = { ...process.env, LC_ALL: 'C' };
    const df = execFile(
      'df',
      ['-P', '-k', path],
      { env, timeout: dfTimeoutMs, killSignal: 'SIGKILL' },
      (error, stdout) => resolve(error === null ? unitIn(stdout, blocks) : 'unknown'),
    );
    df.unref();
  });
}

/**
 * Derives the block size from the total size that `df -P -k` prints. The result is rounded to a power of two, because
 * `df` rounds.
 */
export function unitIn(output: string, blocks: number): BlockUnit {
  const [, kibibytes] = /\s(\d+)\s+\d+\s+-?\d+\s+(?:\d+%|-)\s+\/.*\s*$/.exec(output) ?? [];
  const bytes = Number(kibibytes) * 1024;
  return bytes > 0 && blocks > 0 ? 2 ** Math.round(Math.log2(bytes / blocks)) : 'unknown';
}
