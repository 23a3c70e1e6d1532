import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removePath } from './busy-files.ts';
import { copyUnchanged, versionOfData } from './directory/copy.ts';
import { layoutOf } from './directory/layout.ts';
import { inStoppedDirectory, type StoppedDirectory } from './directory/stopped-directory.ts';
import { StorageError } from './errors.ts';
import { LevelDbStore, type LevelDbStoreOptions } from './leveldb-store.ts';

type CheckOptions = Pick<LevelDbStoreOptions, 'dataDir' | 'nodeId' | 'levelMax'>;

/**
 * Tells whether files that have appeared in a directory are still arriving, and writes nothing there. A store would quarantine
 * such data for good. So they must be the same at two looks in a row, and then a store tries a temporary copy of them.
 *
 * If there is no room for a copy, as in a read-only container, data that are at rest pass. So do those that a store refuses for another
 * reason, such as the name of their node, so that the real store can report it.
 */
export class WholeDataCheck {
  readonly #options: CheckOptions;
  /** The data of the last look. `isIncomplete`: a store has tried them, so they are not copied again. */
  #last: { readonly version: string; readonly isIncomplete: boolean } | undefined;

  constructor(options: CheckOptions) {
    this.#options = options;
  }

  /** Rejects if the directory cannot be read. */
  passes(): Promise<boolean> {
    return inStoppedDirectory(layoutOf(this.#options.dataDir), async (directory) => {
      const version = await versionOfData(directory);
      if (version !== this.#last?.version) {
        this.#last = { version, isIncomplete: false };
        return false;
      }
      if (this.#last.isIncomplete) return false;
      const isIncomplete = await this.#isCopyIncomplete(directory).catch(() => false);
      this.#last = { version, isIncomplete };
      return !isIncomplete && version === (await versionOfData(directory));
    });
  }

  async #isCopyIncomplete(directory: StoppedDirectory): Promise<boolean> {
    const dataDir = await mkdtemp(join(tmpdir(), 'holdfast-copy-'));
    try {
      await copyUnchanged(directory, dataDir);
      return await opensAsIncomplete({ ...this.#options, dataDir });
    } finally {
      await removePath(dataDir).catch(() => undefined);
    }
  }
}

function opensAsIncomplete(options: CheckOptions): Promise<boolean> {
  const store = new LevelDbStore(options);
  return new Promise((resolve) =>
    store.open(
      () => undefined,
      (outcome) => {
        const isIncomplete = outcome.ok ? outcome.value.kind !== 'member' : lacksParts(outcome.error);
        store.close(() => resolve(isIncomplete));
      },
    ),
  );
}

const lacksParts = (error: Error): boolean =>
  error instanceof StorageError && (error.code === 'IDENTITY_LOST' || error.code === 'CORRUPT_STORAGE');
