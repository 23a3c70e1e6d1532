import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path/posix';
import { setTimeout } from 'node:timers/promises';
import { type DatabaseOptions, type IteratorOptions, Level } from 'level';
import { temporaryDirectory } from '../../support/directory.ts';
import { copiesRoot, type Image } from '../consistency/image.ts';
import { SimulatedFile } from './simulated-file.ts';
import type { SimulatedFileSystem } from './simulated-file-system.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import type { SystemCalls } from './system-calls.ts';

/** What the databases of one simulated process share. */
export interface LevelDbHost {
  readonly files: SimulatedFileSystem;
  readonly process: SimulatedProcess;
  readonly calls: SystemCalls;
  /** Those that are open. */
  readonly databases: Set<MirroredLevelDb>;
}

type RealLevel = Level<Buffer, Buffer>;
type Options = DatabaseOptions<Buffer, Buffer>;

/** LevelDB compacts in the background while it has this many new table files. */
const compactedFiles = 4;

/** What LevelDB has made of the files of an empty database. The same few states recur, and each open takes time. */
const openedLocks = new Map<string, Image>();

/**
 * The real LevelDB on the simulated file system. Its native code needs real files, so it works on a copy. What it
 * changes there is repeated in the simulated files, with the calls and syncs that LevelDB makes, in their order.
 */
export class MirroredLevelDb {
  readonly location: string;
  readonly #host: LevelDbHost;
  readonly #options: Options;
  #opened: { readonly level: RealLevel; readonly copy: string; readonly remove: () => void } | undefined;
  /** The name of the write-ahead log. */
  #log = '';

  constructor(host: LevelDbHost, location: string, options: Options) {
    this.#host = host;
    this.location = location;
    this.#options = options;
  }

  async open(): Promise<void> {
    const { files, calls } = this.#host;
    if (this.#options.createIfMissing) await calls.mkdir(this.location, true);
    const isLock = this.location.endsWith('/lock');
    const after = await this.#call('open', '', (path) => {
      const before: Image = new Map(files.list(path).map((name) => [name, files.file(join(path, name)).read()]));
      return isLock ? this.#openLock(before) : this.#openCopy(before);
    });
    const named = (pattern: RegExp): string[] => [...after.keys()].filter((name) => pattern.test(name));
    const put = (name: string, as = name): Promise<void> => this.#put(as, after.get(name) ?? Buffer.alloc(0));
    for (const table of named(/\.ldb$/)) {
      if (!this.#has(table, after.get(table))) await put(table);
      if (!files.file(join(this.location, table)).isSynced) await this.#sync(table);
    }
    // An interrupted open can have left a manifest with a higher number, which LevelDB neither uses nor removes.
    const manifest = after.get('CURRENT')?.toString().trim() ?? '';
    this.#log = named(/\.log$/).at(-1) ?? '';
    await put(this.#log);
    await put(manifest);
    await this.#sync('');
    await this.#sync(manifest);
    await put('CURRENT', 'CURRENT.dbtmp');
    await this.#sync('CURRENT.dbtmp');
    await this.#call('rename', 'CURRENT', (path) => files.rename(`${path}.dbtmp`, path));
    // LevelDB does not sync here, but relies on the order of the renaming and the removals. A lock must do without.
    for (const name of files.list(this.location).filter((one) => !after.has(one))) {
      await this.#call('remove', name, (path) => files.remove(path, { isOrdered: !isLock }));
    }
  }

  batch(): object {
    const batch = this.#level.batch();
    return {
      put: (key: Buffer, value: Buffer) => batch.put(key, value),
      del: (key: Buffer) => batch.del(key),
      write: async (options?: { readonly sync?: boolean }) => {
        await this.#call('write', this.#log, async (path) => {
          await batch.write();
          const file = this.#host.files.file(path);
          file.write(readFileSync(join(this.#level.location, this.#log)).subarray(file.size), file.size);
        });
        if (options?.sync) await this.#sync(this.#log);
      },
    };
  }

  get(key: Buffer): Promise<unknown> {
    return this.#call('read', '', () => this.#level.get(key));
  }

  getMany(keys: Buffer[]): Promise<unknown> {
    return this.#call('read', '', () => this.#level.getMany(keys));
  }

  keys(range: IteratorOptions<Buffer, Buffer>): object {
    return { all: () => this.#call('read', '', () => this.#level.keys(range).all()) };
  }

  iterator(options: IteratorOptions<Buffer, Buffer>): object {
    const iterator = this.#level.iterator(options);
    return {
      nextv: (count: number) => this.#call('read', '', () => iterator.nextv(count)),
      close: () => this.#call('read', '', () => iterator.close()),
    };
  }

  close(): Promise<void> {
    return this.#call('close', '', () => this.discard());
  }

  /** Closes the real database and removes the copy. */
  async discard(): Promise<void> {
    if (this.#opened === undefined) return;
    const { level, remove } = this.#opened;
    this.#opened = undefined;
    this.#host.databases.delete(this);
    await level.close();
    remove();
  }

  get #level(): RealLevel {
    if (this.#opened === undefined) throw new Error(`${this.location} is not open`);
    return this.#opened.level;
  }

  async #openLock(before: Image): Promise<Image> {
    const key = [...before].map(([name, bytes]) => `${name} ${bytes.toString('hex')}`).join();
    const after = openedLocks.get(key) ?? (await this.#openCopy(before));
    openedLocks.set(key, after);
    return after;
  }

  /** Returns the files of the copy, as soon as LevelDB has stopped changing them. */
  async #openCopy(before: Image): Promise<Image> {
    const { path: copy, remove } = temporaryDirectory({ parent: copiesRoot });
    for (const [name, bytes] of before) writeFileSync(join(copy, name), bytes);
    const level: RealLevel = new Level(copy, this.#options);
    this.#opened = { level, copy, remove };
    this.#host.databases.add(this);
    await level.open();
    while (newTableFiles(level) >= compactedFiles) await setTimeout(1);
    const stored = readdirSync(copy).filter((name) => !/^(LOCK|LOG)|dbtmp$/.test(name));
    return new Map(stored.sort().map((name) => [name, readFileSync(join(copy, name))]));
  }

  #has(name: string, bytes: Buffer | undefined): boolean {
    const file = this.#host.files.find(join(this.location, name));
    return file instanceof SimulatedFile && bytes?.equals(file.read()) === true;
  }

  async #put(name: string, bytes: Buffer): Promise<void> {
    const { files } = this.#host;
    await this.#call('create', name, (path) => {
      if (files.find(path) === undefined) files.create(path, new SimulatedFile());
      else files.file(path).truncate(0);
    });
    if (bytes.length > 0) await this.#call('write', name, (path) => files.file(path).write(bytes, 0));
  }

  #sync(name: string): Promise<void> {
    const { files } = this.#host;
    return this.#call('sync', name, (path) => files.sync(files.inode(path)));
  }

  #call<T>(verb: string, name: string, act: (path: string) => T | Promise<T>): Promise<T> {
    const path = join(this.location, name);
    return this.#host.process.call(`${verb} ${path}`, () => act(path));
  }
}

/** The types of `level` leave out `getProperty`, which browsers lack. */
function newTableFiles(level: RealLevel): number {
  if (!('getProperty' in level) || typeof level.getProperty !== 'function') throw new Error('this is not LevelDB');
  return Number(level.getProperty('leveldb.num-files-at-level0'));
}
