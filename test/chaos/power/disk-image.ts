import { execFile, execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

const execute = promisify(execFile);

/** The file is sparse, so it takes only the room that is used. */
const imageBytes = 512 * 1024 * 1024;

/** With these, the kernel has nothing to initialize in the background. */
const formatOptions = ['-q', '-m0', '-b4096', '-J', 'size=8', '-E', 'lazy_itable_init=0,lazy_journal_init=0'] as const;

/**
 * `loop` attaches a loop device, which the kernel detaches after the unmount. With `commit`, ext4 does not write its
 * journal every five seconds, which would hide a missing sync of a directory.
 */
const mountOptions = 'loop,commit=600';

/** How long the kernel may keep writing to a disk that no process uses, in milliseconds. */
const settleMsMax = 30_000;

/** The mount points of this process. */
const mounted = new Set<string>();

process.on('exit', () => {
  for (const path of mounted) unmount(path);
});

/** An ext4 file system in an image file, mounted through a loop device. It is unmounted when the harness exits. */
export class DiskImage {
  /** The mount point. Its name contains the process id, so that the mounts of ended harnesses can be found. */
  readonly path: string;
  readonly #image: string;

  private constructor(folder: string, name: string) {
    this.path = join(realpathSync(folder), `holdfast-disk-${process.pid}-${name}`);
    this.#image = join(folder, `${name}.img`);
  }

  /** Creates the file `<name>.img` in `folder`, and mounts it. Needs root. */
  static async create(folder: string, name: string): Promise<DiskImage> {
    const disk = new DiskImage(folder, name);
    mkdirSync(disk.path);
    writeFileSync(disk.#image, '');
    truncateSync(disk.#image, imageBytes);
    await execute('mkfs.ext4', [...formatOptions, disk.#image]);
    disk.#mount();
    return disk;
  }

  /**
   * Replaces the disk by a copy of its image, which lacks all that is only in the page cache. No process may use the
   * disk. Returns whether a file that was written just before, without a sync, is lost.
   */
  async losePower(): Promise<boolean> {
    const unsynced = join(this.path, 'unsynced');
    const copy = `${this.#image}.copy`;
    writeFileSync(unsynced, 'lost');
    await this.#copyAtRest(copy);
    // The unmount writes the page cache, but only to the former image.
    this.close();
    renameSync(copy, this.#image);
    this.#mount();
    const isLost = !existsSync(unsynced) || statSync(unsynced).size === 0;
    rmSync(unsynced, { force: true });
    return isLost;
  }

  /** Blocks every write until the result is disposed of. Meanwhile a process that writes cannot even be killed. */
  async freeze(): Promise<Disposable> {
    await execute('fsfreeze', ['--freeze', this.path]);
    return { [Symbol.dispose]: () => thaw(this.path) };
  }

  /** Unmounts the disk. The image file remains. */
  close(): void {
    unmount(this.path);
    mounted.delete(this.path);
  }

  /** Synchronous, so that the harness cannot exit while a mount is under way. */
  #mount(): void {
    mounted.add(this.path);
    execFileSync('mount', ['-t', 'ext4', '-o', mountOptions, this.#image, this.path], { stdio: 'pipe' });
  }

  /**
   * Repeats the copy until the device has written nothing during it. Otherwise the copy could be a state that no power
   * loss leaves:
   *
   *   1. The copy reads block A.
   *   2. The kernel writes A, waits until it is durable, and writes block B, which relies on A.
   *   3. The copy reads B, and has the new B with the old A.
   */
  async #copyAtRest(copy: string): Promise<void> {
    const giveUpAt = performance.now() + settleMsMax;
    while (performance.now() < giveUpAt) {
      const before = activityOf(this.path);
      await execute('cp', ['--sparse=always', this.#image, copy]);
      const after = activityOf(this.path);
      if (after.inFlight === 0 && after.writes === before.writes) return;
      await pause(20);
    }
    throw new Error(`${this.path} is still written to after ${settleMsMax} ms, although its node has ended`);
  }
}

/** Unmounts the disks of harnesses that were killed before they could do so. */
export function unmountAbandoned(): void {
  for (const path of mountPoints().keys()) {
    const owner = /\/holdfast-disk-(\d+)-[^/]+$/.exec(path)?.[1];
    if (owner !== undefined && !existsSync(`/proc/${owner}`)) unmount(path);
  }
}

/** Unmounts the disks below a folder, which could not be removed otherwise. */
export function unmountBelow(folder: string): void {
  if (process.platform !== 'linux') return;
  for (const path of mountPoints().keys()) if (path.startsWith(`${folder}/`)) unmount(path);
}

/** The command fails for a file system that is not frozen, which does no harm. */
function thaw(path: string): void {
  spawnSync('fsfreeze', ['--unfreeze', path], { stdio: 'ignore' });
}

/** Lazy, because a process that was just killed may still have files open. */
function unmount(path: string): void {
  if (!mountPoints().has(path)) return;
  thaw(path);
  try {
    execFileSync('umount', ['--lazy', path], { stdio: 'pipe' });
  } catch (error) {
    // Another harness may have unmounted an abandoned disk at the same time.
    if (mountPoints().has(path)) throw error;
  }
}

/** The device, as `major:minor`, of each mount point. */
function mountPoints(): ReadonlyMap<string, string> {
  const devices = new Map<string, string>();
  for (const line of readFileSync('/proc/self/mountinfo', 'utf8').trim().split('\n')) {
    const [, , device = '', , escaped = ''] = line.split(' ');
    const path = escaped.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
    devices.set(path, device);
  }
  return devices;
}

/** The number of requests that have changed the device of this mount point, and of those that are under way. */
function activityOf(path: string): { readonly writes: number; readonly inFlight: number } {
  const stat = `/sys/dev/block/${mountPoints().get(path)}/stat`;
  const fields = readFileSync(stat, 'utf8').trim().split(/\s+/).map(Number);
  const { 4: writes = 0, 8: inFlight = 0, 11: discards = 0 } = fields;
  // Mounting writes the superblock.
  if (writes === 0) throw new Error(`${stat} counts no writes: set queue/iostats of the loop device to 1`);
  return { writes: writes + discards, inFlight };
}
