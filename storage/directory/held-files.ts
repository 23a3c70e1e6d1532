import { type BigIntStats, close, closeSync, fstat, fstatSync, open, openSync, readFileSync, statSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { toStorageError } from '../translate-error.ts';
import { type FileId, type FileIdReader, oneFileAtATime } from './file-ids.ts';
import { memberDataOf } from './identity.ts';
import { type DirectoryLoss, KnownFiles } from './known-files.ts';
import { type Layout, layoutOf } from './layout.ts';

/** `pool`: through the thread pool of Node.js, which may be occupied. `blocking`: in this thread, which waits for the disk. */
export type FileAccess = 'pool' | 'blocking';

/**
 * Lets a process that does not run the node of a data directory tell later whether the directory is still the same.
 *
 * An inode identifies a file only while that file is open. Once the node has ended and the directory is deleted, ext4 gives
 * the same numbers to the next new files, such as those of an earlier copy. So this process keeps the watermarks open itself.
 * It never opens the lock file: it may have the lock by the time it closes these files, which would then release it.
 */
export class HeldFiles {
  readonly #layout: Layout;
  readonly #access: () => FileAccess;
  #held: { readonly known: KnownFiles; readonly descriptors: readonly number[] } | undefined;
  #isClosed = false;

  constructor(dataDir: string, access: () => FileAccess) {
    this.#access = access;
    this.#layout = layoutOf(dataDir);
  }

  /** Opens the watermarks, unless it has them already. Rejects with a `StorageError`, also if they are gone. */
  async hold(access: FileAccess = this.#access()): Promise<void> {
    if (!this.#needsFiles) return;
    const calls = callsBy[access];
    const descriptors: number[] = [];
    try {
      const ids = await oneFileAtATime(async (path) => {
        const descriptor = await calls.open(path);
        descriptors.push(descriptor);
        return idOf(await calls.fstat(descriptor));
      })(this.#layout.watermarks);
      const known = await this.#identify(ids);
      // Meanwhile, `close` may have been called, or another call of `hold` may have been faster.
      if (this.#needsFiles) this.#held = { known, descriptors: descriptors.splice(0) };
    } finally {
      await closeEach(descriptors, access);
    }
  }

  /**
   * Like `hold`, if the directory has the files of a member. A blank one has nothing to lose, and its node replaces the
   * watermarks of an interrupted first start. Never rejects: the store judges damaged data.
   */
  async holdIfMember(): Promise<void> {
    if (!this.#needsFiles) return;
    const identity = await callsBy[this.#access()].read(this.#layout.identity).catch(() => undefined);
    if (memberDataOf(identity) !== 'none') await this.hold().catch(() => undefined);
  }

  /** Names a held file that is not at its path any more. Never rejects. */
  async findLoss(): Promise<DirectoryLoss | undefined> {
    return await this.#held?.known.findLoss();
  }

  /** Closes the files, and holds none afterwards. Never rejects. */
  async close(): Promise<void> {
    const descriptors = this.#held?.descriptors ?? [];
    this.#held = undefined;
    this.#isClosed = true;
    await closeEach(descriptors, this.#access());
  }

  get #needsFiles(): boolean {
    return this.#held === undefined && !this.#isClosed;
  }

  /** The first ids come from the descriptors, because the paths may lead to other files by now. */
  async #identify(ids: readonly FileId[]): Promise<KnownFiles> {
    let read: FileIdReader = async () => ids;
    const known = new KnownFiles(this.#layout.root, { fileIds: (paths) => read(paths) });
    known.addWatermarks();
    const failure = (await known.findLoss()) ?? ids.find((id) => typeof id !== 'string');
    if (failure !== undefined) throw toStorageError(failure, this.#layout.root);
    read = oneFileAtATime(async (path) => idOf(await callsBy[this.#access()].stat(path)));
    return known;
  }
}

/** With plain descriptors, which end with their thread. The garbage collector would close an unused `FileHandle`. */
interface FileCalls {
  read(path: string): Promise<string>;
  stat(path: string): Promise<BigIntStats>;
  open(path: string): Promise<number>;
  fstat(descriptor: number): Promise<BigIntStats>;
  close(descriptor: number): Promise<void>;
}

const callsBy: Readonly<Record<FileAccess, FileCalls>> = {
  pool: {
    read: (path) => readFile(path, 'utf8'),
    stat: (path) => stat(path, { bigint: true }),
    open: (path) => promisify(open)(path, 'r'),
    fstat: (descriptor) => promisify(fstat)(descriptor, { bigint: true }),
    close: (descriptor) => promisify(close)(descriptor),
  },
  blocking: {
    read: async (path) => readFileSync(path, 'utf8'),
    stat: async (path) => statSync(path, { bigint: true }),
    open: async (path) => openSync(path, 'r'),
    fstat: async (descriptor) => fstatSync(descriptor, { bigint: true }),
    close: async (descriptor) => closeSync(descriptor),
  },
};

async function closeEach(descriptors: readonly number[], access: FileAccess): Promise<void> {
  await Promise.allSettled(descriptors.map((descriptor) => callsBy[access].close(descriptor)));
}

const idOf = ({ dev, ino }: BigIntStats): string => `${dev}:${ino}`;
