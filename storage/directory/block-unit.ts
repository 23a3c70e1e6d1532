import { execFile } from 'node:child_process';

/** The result of `statfs`. Only Node 26 and later provide `frsize`. */
export interface FileSystemBlocks {
  readonly type: number;
  readonly bsize: number;
  readonly frsize?: number;
  readonly blocks: number;
  readonly bavail: number;
}

/** Size in bytes of the blocks in which the system counts free space. */
export type BlockUnit = number | 'unknown';

/** File systems that count free space in units of `bsize`: ext2 to ext4, XFS, Btrfs, tmpfs and F2FS. */
const countInBsize = new Set([0xef53, 0x58465342, 0x9123683e, 0x01021994, 0xf2f52010]);

/**
 * The block size in which free space is counted; undefined if only `df` can tell. The correct unit is `frsize`, which
 * older versions of Node do not provide. On some file systems `bsize` is a larger preferred transfer size: by a factor
 * of 256 on ZFS and on host directories in Docker Desktop.
 */
export function unitOf({ type, bsize, frsize }: FileSystemBlocks): number | undefined {
  if (frsize !== undefined && frsize > 0) return frsize;
  // Other systems than Linux have only one block size.
  return process.platform !== 'linux' || countInBsize.has(type) ? bsize : undefined;
}

const dfMs = 5_000;

/**
 * Finds the block size of a file system with `blocks` blocks by running `df`. It runs as a separate process, so that a
 * hanging file system does not block this one.
 */
export function unitByDf(path: string, blocks: number): Promise<BlockUnit> {
  return new Promise((resolve) => {
    const env = { ...process.env, LC_ALL: 'C' };
    const df = execFile('df', ['-P', '-k', path], { env, timeout: dfMs, killSignal: 'SIGKILL' }, (error, stdout) =>
      resolve(error === null ? unitIn(stdout, blocks) : 'unknown'),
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
