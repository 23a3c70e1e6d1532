import { readIdentity } from './directory/identity.ts';
import { DirectoryLoss, type KnownFiles } from './directory/known-files.ts';
import type { Layout } from './directory/layout.ts';
import { poolFiles } from './files/pool-files.ts';
import type { WatermarkRecord } from './log/watermark-file.ts';
import type { Identity } from './store.ts';

/** Links the stores that one process opens in a directory, one after the other. */
export interface Reopening {
  /** The store opens only these files, and never starts blank. Undefined: it opens whatever it finds. */
  readonly previous: OwnFiles | undefined;
  /** Gets what a later store needs as `previous`: when this one has opened, and again when it has become a member. */
  opened(files: OwnFiles): void;
}

interface OwnFilesParts {
  readonly layout: Layout;
  readonly identity: Identity;
  readonly known: KnownFiles;
  /** What the store has acknowledged so far. Undefined for a blank node. */
  readonly acknowledged: (() => WatermarkRecord) | undefined;
}

/**
 * What a process remembers of the files of its node, also after that node has stopped.
 *
 * Suppose a volume is unmounted, the node stops, and then files appear at the path again. They may be its own, or an earlier
 * copy, in which the node would have forgotten votes and entries. They are its own and its latest if three things hold:
 *
 * - They have the same inodes. That alone proves nothing, because a new file can get the inode of a deleted one.
 * - They have the same identity, and no lower count of runs.
 * - Their log contains the last vote and the last entry that the node has acknowledged. The next store checks that.
 */
export class OwnFiles {
  readonly #parts: OwnFilesParts;

  constructor(parts: OwnFilesParts) {
    this.#parts = parts;
  }

  get dataDir(): string {
    return this.#parts.layout.root;
  }

  get isMember(): boolean {
    return this.#parts.acknowledged !== undefined;
  }

  /** Why the directory lacks these files at the moment. Changes nothing. Rejects if its identity cannot be read. */
  async findLoss(): Promise<DirectoryLoss | undefined> {
    const { layout, identity, known } = this.#parts;
    const anyLevel = { nodeId: identity.nodeId, levelMax: Number.POSITIVE_INFINITY };
    return (await known.findLossOfData(poolFiles)) ?? this.#lossOfIdentity(await readIdentity(layout, anyLevel));
  }

  /**
   * For the next store, which has locked the directory and read the identity `found`. Rejects unless these files are
   * there. Returns what their log must contain.
   */
  async admit(found: Identity | undefined): Promise<WatermarkRecord | undefined> {
    const loss = (await this.#parts.known.findLossOfData(poolFiles)) ?? this.#lossOfIdentity(found);
    if (loss !== undefined) throw loss;
    return this.#parts.acknowledged?.();
  }

  #lossOfIdentity(found: Identity | undefined): DirectoryLoss | undefined {
    const { layout, identity } = this.#parts;
    if (found === undefined) return new DirectoryLoss(layout, { path: layout.identity, state: 'gone' });
    const isOwn = found.incarnation === identity.incarnation && found.run >= identity.run;
    return isOwn ? undefined : new DirectoryLoss(layout, { path: layout.identity, state: 'another file' });
  }
}
