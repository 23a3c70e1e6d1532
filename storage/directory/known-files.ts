import { join } from 'node:path';
import { StorageError } from '../errors.ts';
import { codeOf } from '../translate-error.ts';
import { type FileId, type FileIdReader, inodeOf } from './file-ids.ts';
import { type Layout, layoutOf } from './layout.ts';

/** See `Files`. */
interface FileIds {
  readonly fileIds: FileIdReader;
}

interface KnownFile {
  readonly path: string;
  /** Absent until the disk has told. */
  id?: string;
}

/** The part of a file's id that must stay the same. */
type KeyOf = (id: string) => string;

interface Finding {
  readonly path: string;
  readonly state: 'gone' | 'another file';
  readonly cause?: unknown;
}

const lockFileOf = ({ lock }: Layout): string => join(lock, 'LOCK');

/** A file of a data directory is gone, or is another one. */
export class DirectoryLoss extends StorageError {
  /** `lock`: only the lock file, which has no content. */
  readonly lost: 'lock' | 'data';

  constructor(layout: Layout, { path, state, cause }: Finding) {
    const isLock = path === lockFileOf(layout);
    const how = state === 'gone' ? 'deleted or moved' : 'replaced';
    const finding = `the data directory ${layout.root} was ${how} while its node ran (${path} is ${state})`;
    const advice = 'keep it where no deployment or clean-up touches it, and see "A disk is lost" in docs/backup.md';
    const relief = isLock ? '. If only that file was touched, a restart is enough' : '';
    super('BACKEND', `${finding}: ${advice}${relief}`, cause);
    this.lost = isLock ? 'lock' : 'data';
  }
}

/**
 * Tells whether a data directory is still the same, by files that no node ever replaces. The inode of the directory would
 * not do: it stays when the directory is emptied, or when `rsync` puts an earlier copy into it.
 *
 * No file is opened, because closing the lock file would release the lock.
 */
export class KnownFiles {
  readonly #layout: Layout;
  readonly #lockFile: string;
  readonly #files: FileIds;
  /** By path. */
  readonly #known = new Map<string, KnownFile>();
  readonly #currentSegment: () => string | undefined;
  #segment: KnownFile | undefined;

  constructor(dataDir: string, files: FileIds, currentSegment: () => string | undefined = () => undefined) {
    this.#currentSegment = currentSegment;
    this.#layout = layoutOf(dataDir);
    this.#lockFile = lockFileOf(this.#layout);
    this.#files = files;
  }

  addLock(): void {
    this.#known.set(this.#lockFile, { path: this.#lockFile });
  }

  /** Only a member has these files. Unlike the lock file, they change, so a program that copies does not skip them. */
  addWatermarks(): void {
    for (const path of this.#layout.watermarks) this.#known.set(path, { path });
  }

  /** Records which files are at the added paths. If the disk does not tell, its next answer counts. Never rejects. */
  async identify(): Promise<void> {
    await this.findLoss();
  }

  /** Compares each file with the first answer for it. Names the lock file only if no other differs. Never rejects. */
  findLoss(): Promise<DirectoryLoss | undefined> {
    return this.#compare([...this.#known.values()], this.#files, (id) => id);
  }

  /**
   * The same for a node that has stopped, and so has no lock. Its files may be on a volume that was mounted again since, as
   * another device.
   */
  findLossOfData(files: FileIds): Promise<DirectoryLoss | undefined> {
    const data = [...this.#known.values()].filter(({ path }) => path !== this.#lockFile);
    return this.#compare(data, files, inodeOf);
  }

  async #compare(fixed: readonly KnownFile[], files: FileIds, keyOf: KeyOf): Promise<DirectoryLoss | undefined> {
    const segment = this.#followSegment();
    const known = [...fixed, ...(segment === undefined ? [] : [segment])];
    // A file thread that has ended reports that itself.
    const ids = await files.fileIds(known.map(({ path }) => path)).catch(() => []);
    // The node itself removes a segment that it has finished meanwhile.
    if (segment !== undefined && segment.path !== this.#currentSegment()) known.pop();
    const losses = known.flatMap((file, at) => this.#lossOf(file, ids[at], keyOf) ?? []);
    const lossOfData = losses.findLast(({ lost }) => lost === 'data');
    if (lossOfData !== undefined) return lossOfData;
    // Not after a loss, because a file that is seen for the first time may then belong to a copy.
    for (const [at, file] of known.entries()) {
      const id = ids[at];
      if (typeof id === 'string') file.id ??= id;
    }
    return losses[0];
  }

  /** The watermarks follow the log only after a while. Until then, the current segment is all that differs from a copy. */
  #followSegment(): KnownFile | undefined {
    const path = this.#currentSegment();
    if (path === undefined) return undefined;
    if (this.#segment?.path !== path) this.#segment = { path };
    return this.#segment;
  }

  #lossOf(file: KnownFile, id: FileId | undefined, keyOf: KeyOf): DirectoryLoss | undefined {
    const { path } = file;
    if (typeof id === 'string') {
      const isSame = keyOf(id) === keyOf(file.id ?? id);
      return isSame ? undefined : new DirectoryLoss(this.#layout, { path, state: 'another file' });
    }
    const isGone = codeOf(id) === 'ENOENT' || codeOf(id) === 'ENOTDIR';
    return isGone ? new DirectoryLoss(this.#layout, { path, state: 'gone', cause: id }) : undefined;
  }
}
