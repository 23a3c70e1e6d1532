import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removePath } from './busy-files.ts';
import { copyUnchanged, versionOfData } from './directory/copy.ts';
import { layoutOf } from './directory/layout.ts';
import { inStoppedDirectory, type StoppedDirectory } from './directory/stopped-directory.ts';
import { StorageError } from './errors.ts';
import { LevelDbStore, type LevelDbStoreOptions } from './leveldb-store.ts';
import type { Opened, Outcome } from './store.ts';
import { codeOf, toStorageError } from './translate-error.ts';

type CheckOptions = Pick<LevelDbStoreOptions, 'dataDir' | 'nodeId' | 'levelMax'>;

/** The longest pause between trials that fail. Each may fill the temporary directory for a moment. */
const retryLooksMax = 60;

/** These errors say that there is no temporary directory for this process. Others, such as that of a full one, are retried. */
const noDirectory: readonly unknown[] = ['ENOENT', 'ENOTDIR', 'EROFS', 'EACCES', 'EPERM', 'ERR_ACCESS_DENIED'];

/** The data that the last looks have found. */
interface Sighting {
  readonly version: string;
  /** How many looks have found them again. */
  looks: number;
  /** The look at which a store tries them next. It is infinite once they are known to be incomplete. */
  trialAt: number;
}

/**
 * Tells whether files that have appeared in a directory are still arriving, and writes nothing there. A store would quarantine
 * such data for good. So they must be the same at two looks in a row, and then a store tries a temporary copy of them.
 *
 * Without a temporary directory, as in a read-only container, data that are at rest pass. So do those of another node or of a
 * newer release, so that the real store can refuse them and say why.
 */
export class WholeDataCheck {
  readonly #options: CheckOptions;
  #last: Sighting | undefined;

  constructor(options: CheckOptions) {
    this.#options = options;
  }

  /** Rejects if the data could not be tried, for example because the temporary directory is full. */
  passes(): Promise<boolean> {
    return inStoppedDirectory(layoutOf(this.#options.dataDir), async (directory) => {
      const version = await versionOfData(directory);
      const last = this.#last;
      if (version !== last?.version) {
        this.#last = { version, looks: 0, trialAt: 1 };
        return false;
      }
      last.looks += 1;
      if (last.looks < last.trialAt) return false;
      last.trialAt = last.looks + Math.min(last.looks, retryLooksMax);
      if (!(await this.#isCopyIncomplete(directory))) return version === (await versionOfData(directory));
      last.trialAt = Number.POSITIVE_INFINITY;
      return false;
    });
  }

  async #isCopyIncomplete(directory: StoppedDirectory): Promise<boolean> {
    const dataDir = await mkdtemp(join(tmpdir(), 'holdfast-copy-')).catch((error: unknown) => {
      if (!noDirectory.includes(codeOf(error))) throw toStorageError(error, tmpdir());
      return undefined;
    });
    if (dataDir === undefined) return false;
    try {
      await copyUnchanged(directory, dataDir);
      return await opensAsIncomplete({ ...this.#options, dataDir });
    } finally {
      await removePath(dataDir).catch(() => undefined);
    }
  }
}

async function opensAsIncomplete(options: CheckOptions): Promise<boolean> {
  const store = new LevelDbStore(options);
  const outcome = await new Promise<Outcome<Opened>>((resolve) => store.open(() => undefined, resolve));
  await new Promise((resolve) => store.close(resolve));
  if (outcome.ok) return outcome.value.kind !== 'member';
  const code = outcome.error instanceof StorageError ? outcome.error.code : undefined;
  if (code === 'IDENTITY_LOST' || code === 'CORRUPT_STORAGE') return true;
  if (code === 'WRONG_NODE' || code === 'NEWER_FORMAT') return false;
  throw outcome.error;
}
