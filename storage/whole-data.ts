import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removePath } from './busy-files.ts';
import { copyUnchanged, versionOfData } from './directory/copy.ts';
import { layoutOf } from './directory/layout.ts';
import { inStoppedDirectory } from './directory/stopped-directory.ts';
import { LevelDbStore, type LevelDbStoreOptions } from './leveldb-store.ts';

type CheckOptions = Pick<LevelDbStoreOptions, 'dataDir' | 'nodeId' | 'levelMax'>;

/**
 * Tells whether a store would accept the data in a directory, and writes nothing there. A store itself would quarantine data
 * that are still being copied in. So it opens a temporary copy of them.
 */
export class WholeDataCheck {
  readonly #options: CheckOptions;
  /** The version of the data that were refused last. They are not copied again. */
  #refused: string | undefined;

  constructor(options: CheckOptions) {
    this.#options = options;
  }

  /** False also if the data change meanwhile. Rejects if they cannot be copied. */
  passes(): Promise<boolean> {
    return inStoppedDirectory(layoutOf(this.#options.dataDir), async (directory) => {
      const version = await versionOfData(directory);
      if (version === this.#refused) return false;
      const copy = await mkdtemp(join(tmpdir(), 'holdfast-copy-'));
      try {
        await copyUnchanged(directory, copy);
        if (await opensAsMember({ ...this.#options, dataDir: copy }))
          return version === (await versionOfData(directory));
        this.#refused = version;
        return false;
      } finally {
        await removePath(copy);
      }
    });
  }
}

function opensAsMember(options: CheckOptions): Promise<boolean> {
  const store = new LevelDbStore(options);
  return new Promise((resolve) =>
    store.open(
      () => undefined,
      (outcome) => store.close(() => resolve(outcome.ok && outcome.value.kind === 'member')),
    ),
  );
}
