import type { JoiningProcessDeps, OwnData } from '../../../src/host/auto-join/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { MemoryDisk, StorageError, type Store } from '../../../storage/index.ts';
import { Violation } from '../violation.ts';
import type { Journal } from '../world/journal.ts';
import { EarlierCopy } from './fleet-disks.ts';

/** How long a process must wait for its files, in virtual milliseconds. */
export const filesWaitMs = 15_000;

/** How often a node checks its directory, in virtual milliseconds. */
const checkMs = 1_000;

/**
 * Stands in for `OwnDirectory`, and checks J11, J12 and J14 of README.md.
 *
 * A `MemoryDisk` is a folder, and `cluster.disks` says which one is at the path. A node keeps writing to the one that it has opened.
 */
export class SimulatedDirectory {
  readonly #name: string;
  readonly #cluster: SimulatedCluster;
  readonly #journal: Journal;
  /** The folder of the running node, unless that has found it damaged. */
  #opened: MemoryDisk | undefined;
  /** Those of the last node that was a member, and has stopped. */
  #files: OwnFiles | undefined;
  /** The last read has found no data, and no node has started since. */
  #isIdleAndBlank = false;
  #lastRead = { isBlank: true, lacksOwnFiles: false };
  /** The files that the last read has not found. A later node of this process has other ones. */
  #missed: OwnFiles | undefined;
  /** The own files that the process has moved aside itself. */
  #movedAside: OwnFiles | undefined;
  /** Until then, no blank node may start. Undefined while the own files are in place. */
  #awaitedUntil: number | undefined;

  constructor(name: string, cluster: SimulatedCluster, journal: Journal) {
    this.#name = name;
    this.#cluster = cluster;
    this.#journal = journal;
  }

  /** Whether a node of this process has been a member, so that the process can tell a copy from its files. */
  get knowsOwnFiles(): boolean {
    return this.#ownFiles !== undefined;
  }

  /** Whether the process refuses data that are no copy: those of a member that a later node of this process has followed. */
  get refusesOriginal(): boolean {
    return this.#lacksOwnFiles && this.#data !== 'none' && !(this.#disk instanceof EarlierCopy);
  }

  /** Whether the last read has missed the own files, although the process has not moved them aside. */
  get hasVanishedFiles(): boolean {
    return areSame(this.#missed, this.#ownFiles) && !areSame(this.#movedAside, this.#ownFiles);
  }

  get hasDataFiles(): boolean {
    const image = this.#disk?.image;
    return (image?.log ?? image?.table ?? image?.watermark) !== undefined;
  }

  read(done: Parameters<JoiningProcessDeps['readData']>[0]): void {
    const [data, lacksOwnFiles] = [this.#data, this.#lacksOwnFiles];
    if (this.#isIdleAndBlank && !this.knowsOwnFiles && data !== 'none')
      this.#journal.count('data mounted after the start', this.#name);
    this.#isIdleAndBlank = data === 'none';
    this.#lastRead = { isBlank: data === 'none', lacksOwnFiles };
    this.#missed = lacksOwnFiles ? this.#ownFiles : undefined;
    this.#awaitedUntil = lacksOwnFiles ? (this.#awaitedUntil ?? this.#cluster.time.now + filesWaitMs) : undefined;
    done(data, lacksOwnFiles);
  }

  /** Leaves own files alone that have returned since the last read. */
  setAside(): void {
    if (areSame(this.#missed, this.#ownFiles) && !this.#lacksOwnFiles) return;
    this.#journal.count('data set aside', this.#name);
    if (!areSame(this.#missed, this.#ownFiles)) this.#movedAside = this.#ownFiles;
    if (this.#disk instanceof EarlierCopy) this.#journal.count('copies set aside');
    this.#awaitedUntil = Number.NEGATIVE_INFINITY;
    this.#empty();
  }

  /** Leaves damaged and other data alone. */
  discard(): void {
    if (!this.knowsOwnFiles || this.#lacksOwnFiles || this.#disk?.image.damage !== undefined) return;
    this.#journal.count('data deleted after a departure', this.#name);
    this.#empty();
  }

  /** Starts the node. Returns false if the directory has changed since it was read. */
  open(founds: boolean): boolean {
    const cluster = this.#cluster;
    const { isBlank, lacksOwnFiles } = this.#lastRead;
    if (lacksOwnFiles && !isBlank) this.#fail('J11', 'tries to start a node on other data than its own');
    if (founds && this.hasVanishedFiles) this.#fail('J14', 'would found a cluster, although its files have vanished');
    if (founds && lacksOwnFiles) this.#journal.count('founders that have set their data aside', this.#name);
    if (cluster.time.now < (this.#awaitedUntil ?? 0)) this.#fail('J12', 'does not wait for its files');
    if (isBlank ? this.#data !== 'none' : this.#lacksOwnFiles) {
      this.#journal.count('starts in a changed directory', this.#name);
      return false;
    }
    if (this.#disk instanceof EarlierCopy) this.#fail('J11', 'starts a node on a copy');
    this.#isIdleAndBlank = false;
    const { wrapStore } = cluster;
    cluster.wrapStore = (nodeId, store) => wrapStore(nodeId, this.#watched(store));
    cluster.start(this.#name);
    cluster.wrapStore = wrapStore;
    this.#opened = this.#disk?.image.damage === undefined ? this.#disk : undefined;
    return true;
  }

  /** The node has stopped. */
  closed(): void {
    if (filesOn(this.#opened) !== undefined) this.#awaitedUntil = undefined;
    this.#files = this.#ownFiles;
    this.#opened = undefined;
  }

  /** The process has ended. The next one could not tell a copy from the original, which is exception R2 of the guarantees. */
  abandon(): void {
    if (this.#disk instanceof EarlierCopy) this.#empty();
  }

  get #disk(): MemoryDisk | undefined {
    return this.#cluster.disks.get(this.#name);
  }

  get #data(): OwnData {
    const clusterId = this.#disk?.image.identity?.clusterId;
    return clusterId === undefined ? 'none' : { clusterId };
  }

  get #ownFiles(): OwnFiles | undefined {
    return filesOn(this.#opened) ?? this.#files;
  }

  get #lacksOwnFiles(): boolean {
    const own = this.#ownFiles;
    return own !== undefined && !areSame(own, filesOn(this.#disk));
  }

  #empty(): void {
    this.#cluster.disks.set(this.#name, new MemoryDisk());
  }

  #watched(store: Store): Store {
    const disk = this.#disk;
    const watchDirectory = (lost: (error: Error) => void): void => {
      this.#cluster.clock(this.#name).after(checkMs, () => {
        if (this.#disk === disk) watchDirectory(lost);
        else lost(new StorageError('BACKEND', 'the data directory was moved or replaced while its node ran'));
      });
    };
    return Object.assign(store, { watchDirectory });
  }

  #fail(rule: string, text: string): void {
    this.#journal.fail(new Violation(rule, `${this.#name} ${text}`));
  }
}

interface OwnFiles {
  readonly disk: MemoryDisk;
  readonly incarnation: string;
}

const areSame = (one: OwnFiles | undefined, other: OwnFiles | undefined): boolean =>
  one !== undefined && one.disk === other?.disk && one.incarnation === other.incarnation;

/** Undefined unless they are those of a member. */
function filesOn(disk: MemoryDisk | undefined): OwnFiles | undefined {
  const identity = disk?.image.identity;
  return disk && identity?.clusterId !== undefined ? { disk, incarnation: identity.incarnation } : undefined;
}
