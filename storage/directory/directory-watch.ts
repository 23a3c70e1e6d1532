import type { After } from '../after.ts';
import type { StorageError } from '../errors.ts';
import type { KnownFiles } from './known-files.ts';

/** Does not follow the heartbeats of the node, which may be a minute apart, and which a blank node lacks. */
const intervalMs = 1_000;

/**
 * Notices that a locked data directory was deleted, emptied, moved or replaced. Writes do not show that: they go on into
 * the open files, while another process can lock what is at the path now.
 *
 * The node keeps the known files open, so no other file can get their inodes.
 */
export class DirectoryWatch {
  readonly #known: KnownFiles;
  readonly #after: After;
  #timer: ReturnType<After> | undefined;
  #isStopped = false;

  constructor(known: KnownFiles, after: After) {
    this.#known = known;
    this.#after = after;
  }

  /** Calls `lost` at most once. Checks never overlap, so that a hanging file system blocks only one thread. */
  start(lost: (error: StorageError) => void): void {
    void this.#known.findLoss().then((loss) => {
      if (this.#isStopped) return;
      if (loss === undefined) this.#timer = this.#after(intervalMs, () => this.start(lost));
      else lost(loss);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}
