import { join } from 'node:path';
import { StorageError } from '../errors.ts';
import { codeOf } from '../translate-error.ts';
import { type Layout, layoutOf } from './layout.ts';

/** See `Files`. */
interface FileIds {
  fileId(path: string): Promise<string>;
}

interface KnownFile {
  readonly path: string;
  /** Absent until the disk has told. */
  id?: string;
}

const whileRunning = 'while its node ran';
const ifOnlyLock = 'If only that file was touched, a restart is enough';

/** Whether this is the message of a loss that concerns the data, and not just the lock file. */
export const saysDataIsLost = (message: string): boolean =>
  message.includes(whileRunning) && !message.includes(ifOnlyLock);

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
    this.#lockFile = join(this.#layout.lock, 'LOCK');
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

  /** Compares each file with the first answer for it, and names the last one that differs. Never rejects. */
  async findLoss(files: FileIds = this.#files): Promise<StorageError | undefined> {
    let loss: StorageError | undefined;
    for (const file of this.#known.values()) loss = (await this.#lossOf(file, files)) ?? loss;
    return (await this.#lossOfSegment(files)) ?? loss;
  }

  /** The watermarks follow the log only after a while. Until then, the current segment is all that differs from a copy. */
  async #lossOfSegment(files: FileIds): Promise<StorageError | undefined> {
    const path = this.#currentSegment();
    if (path === undefined) return undefined;
    if (this.#segment?.path !== path) this.#segment = { path };
    const loss = await this.#lossOf(this.#segment, files);
    // The node itself removes a segment that it has finished meanwhile.
    return path === this.#currentSegment() ? loss : undefined;
  }

  async #lossOf(file: KnownFile, files: FileIds): Promise<StorageError | undefined> {
    const { path } = file;
    try {
      const id = await files.fileId(path);
      file.id ??= id;
      return id === file.id ? undefined : this.#loss('replaced', path, 'another file');
    } catch (error) {
      const isGone = codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR';
      return isGone ? this.#loss('deleted or moved', path, 'gone', error) : undefined;
    }
  }

  #loss(how: string, path: string, state: string, cause?: unknown): StorageError {
    const finding = `the data directory ${this.#layout.root} was ${how} ${whileRunning} (${path} is ${state})`;
    const advice = 'keep it where no deployment or clean-up touches it, and see "A disk is lost" in docs/backup.md';
    const relief = path === this.#lockFile ? `. ${ifOnlyLock}` : '';
    return new StorageError('BACKEND', `${finding}: ${advice}${relief}`, cause);
  }
}
