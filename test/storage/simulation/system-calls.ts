import fs from 'node:fs';
import { dirname, join } from 'node:path/posix';
import { callbackify, promisify } from 'node:util';
import type { FileCalls } from '../../../storage/files/thread-program.ts';
import { systemError } from '../file-calls.ts';
import { SimulatedFile } from './simulated-file.ts';
import { type Inode, SimulatedDirectory, type SimulatedFileSystem } from './simulated-file-system.ts';
import type { SimulatedProcess } from './simulated-process.ts';

interface OpenFile {
  readonly path: string;
  readonly inode: Inode;
  readonly syncsWrites: boolean;
}

/** The simulated system has `O_DSYNC` even if the real one is Windows. */
const constants = { ...fs.constants, O_DSYNC: fs.constants.O_DSYNC ?? 0x1000 };

/** The number by which `statfs` names ext4. */
const ext4 = 0xef53;

/** The parts of `node:fs` that the store uses, for one simulated process. Each step that can be the last is a call. */
export class SystemCalls {
  readonly #files: SimulatedFileSystem;
  readonly #process: SimulatedProcess;
  readonly #open = new Map<number, OpenFile>();
  #nextDescriptor = 3;
  freeBytes = 2 ** 40;
  threadsMaySync = true;

  constructor(files: SimulatedFileSystem, process: SimulatedProcess) {
    this.#files = files;
    this.#process = process;
  }

  get openPaths(): readonly string[] {
    return [...this.#open.values()].map(({ path }) => path);
  }

  /** In the place of `node:fs/promises`. */
  get promises(): object {
    const files = this.#files;
    const call = this.#process.call.bind(this.#process);
    const stat = (path: string): Promise<object> => call(`stat ${path}`, () => statsOf(files.inode(path)));
    return {
      stat,
      lstat: stat,
      statfs: () => this.#statfs(),
      readdir: (path: string) => call(`list ${path}`, () => files.list(path)),
      readFile: async (path: string, encoding?: BufferEncoding) => {
        const bytes = await call(`read ${path}`, () => files.file(path).read());
        return encoding === undefined ? bytes : bytes.toString(encoding);
      },
      open: async (path: string, flags: string | number) => this.#handle(await this.#openFile(path, flags)),
      mkdir: (path: string, options?: { recursive?: boolean }) => this.mkdir(path, options?.recursive === true),
      rename: (from: string, to: string) => call(`rename ${to}`, () => files.rename(from, to)),
      rm: (path: string) => this.#remove(path),
      copyFile: (from: string, to: string) =>
        call(`copy ${to}`, () => files.create(to, new SimulatedFile()).write(files.file(from).read(), 0)),
    };
  }

  /** In the place of `node:fs`. */
  get callbacks(): object {
    const read = (descriptor: number, buffer: Buffer): Promise<object> => this.#read(descriptor, buffer);
    return {
      constants,
      existsSync: (path: string) => this.#files.find(path) !== undefined,
      open: callbackify((path: string, flags: string, _mode: number) => this.#openFile(path, flags)),
      close: callbackify((descriptor: number) => this.#close(descriptor)),
      fstat: callbackify(async (descriptor: number) => statsOf(this.#opened(descriptor).inode)),
      fsync: callbackify((descriptor: number) => this.#sync(descriptor)),
      fdatasync: callbackify((descriptor: number) => this.#sync(descriptor)),
      ftruncate: callbackify((descriptor: number, size: number) => this.#truncate(descriptor, size)),
      read: Object.assign(callbackify(read), { [promisify.custom]: read }),
      write: callbackify((descriptor: number, bytes: Buffer | string, from = 0, length = bytes.length, at = 0) =>
        this.#write(descriptor, Buffer.from(bytes).subarray(from, from + length), at),
      ),
    };
  }

  /** In the place of the blocking calls of a file thread. */
  get ofFileThread(): { [Name in keyof FileCalls]: (...given: Parameters<FileCalls[Name]>) => Promise<unknown> } {
    const sync = (descriptor: number): Promise<void> =>
      this.threadsMaySync ? this.#sync(descriptor) : Promise.reject(systemError('ERR_ACCESS_DENIED'));
    const idOf = (path: string): unknown =>
      this.#files.find(path) === undefined ? { failure: { message: path, code: 'ENOENT' } } : '1:1';
    return {
      open: (path, flags) => this.#openFile(path, flags),
      write: (descriptor, bytes, at) => this.#write(descriptor, Buffer.from(bytes), at),
      ftruncate: (descriptor, size) => this.#truncate(descriptor, size),
      fdatasync: sync,
      fsync: sync,
      close: (descriptor) => this.#close(descriptor),
      rename: (from, to) => this.#process.call(`rename ${to}`, () => this.#files.rename(from, to)),
      unlink: (path) => this.#remove(path),
      stat: (paths) => this.#process.call('stat', () => paths.map(idOf)),
      statfs: () => this.#statfs(),
    };
  }

  async mkdir(path: string, isRecursive: boolean): Promise<void> {
    if (isRecursive && this.#files.find(path) !== undefined) return;
    if (isRecursive) await this.mkdir(dirname(path), true);
    await this.#process.call(`mkdir ${path}`, () => this.#files.create(path, new SimulatedDirectory()));
  }

  #statfs(): Promise<object> {
    return this.#process.call('statfs', () => ({ type: ext4, bsize: 1, blocks: 2 ** 40, bavail: this.freeBytes }));
  }

  /** Without `sync` and `datasync`, as under Yarn's Plug'n'Play. */
  #handle(descriptor: number): object {
    return {
      fd: descriptor,
      read: (buffer: Buffer) => this.#read(descriptor, buffer),
      write: async (bytes: Buffer, from: number, length: number, at: number) => ({
        bytesWritten: await this.#write(descriptor, bytes.subarray(from, from + length), at),
      }),
      writeFile: (bytes: Buffer | string) => this.#write(descriptor, Buffer.from(bytes), 0),
      truncate: (size: number) => this.#truncate(descriptor, size),
      close: () => this.#close(descriptor),
    };
  }

  #openFile(path: string, flags: string | number): Promise<number> {
    const mode = typeof flags === 'string' ? flags : modeOf(flags);
    return this.#process.call(`${mode.startsWith('r') ? 'open' : 'create'} ${path}`, () => {
      const isNew = mode === 'wx' || (!mode.startsWith('r') && this.#files.find(path) === undefined);
      if (isNew) this.#files.create(path, new SimulatedFile());
      else if (mode.startsWith('w')) this.#files.file(path).truncate(0);
      const syncsWrites = typeof flags === 'number' && (flags & constants.O_DSYNC) !== 0;
      this.#nextDescriptor += 1;
      this.#open.set(this.#nextDescriptor, { path, inode: this.#files.inode(path), syncsWrites });
      return this.#nextDescriptor;
    });
  }

  #read(descriptor: number, buffer: Buffer): Promise<object> {
    const { path, file } = this.#file(descriptor);
    return this.#process.call(`read ${path}`, () => ({ buffer, bytesRead: file.read().copy(buffer) }));
  }

  async #write(descriptor: number, bytes: Buffer, at: number): Promise<number> {
    const { path, file } = this.#file(descriptor);
    const verb = path.endsWith('.seg') ? segmentVerb(bytes) : 'write';
    await this.#process.call(`${verb} ${path}`, () => file.write(bytes, at));
    if (this.#opened(descriptor).syncsWrites) {
      await this.#process.call(`sync ${path}`, () => file.sync(at, at + bytes.length));
    }
    return bytes.length;
  }

  #truncate(descriptor: number, size: number): Promise<void> {
    const { path, file } = this.#file(descriptor);
    return this.#process.call(`truncate ${path}`, () => file.truncate(size));
  }

  #sync(descriptor: number): Promise<void> {
    const { path, inode } = this.#opened(descriptor);
    return this.#process.call(`sync ${path}`, () => this.#files.sync(inode));
  }

  async #close(descriptor: number): Promise<void> {
    const path = this.#open.get(descriptor)?.path;
    if (path !== undefined) await this.#process.call(`close ${path}`, () => this.#open.delete(descriptor));
  }

  async #remove(path: string): Promise<void> {
    const files = this.#files;
    const inode = await this.#process.call(`stat ${path}`, () => files.find(path));
    if (inode === undefined) return;
    if (inode instanceof SimulatedDirectory) {
      await Promise.all(files.list(path).map((name) => this.#remove(join(path, name))));
    }
    await this.#process.call(`remove ${path}`, () => files.find(path) === inode && files.remove(path));
  }

  #opened(descriptor: number): OpenFile {
    const opened = this.#open.get(descriptor);
    if (opened === undefined) throw systemError('EBADF');
    return opened;
  }

  #file(descriptor: number): { readonly path: string; readonly file: SimulatedFile } {
    const { path, inode } = this.#opened(descriptor);
    if (inode instanceof SimulatedDirectory) throw systemError('EISDIR');
    return { path, file: inode };
  }
}

function modeOf(flags: number): string {
  if ((flags & constants.O_CREAT) === 0) return 'r+';
  return (flags & constants.O_TRUNC) === 0 ? 'a+' : 'w+';
}

/** Every frame ends with a mark, and the one that finishes a segment has four zeros as its content. */
function segmentVerb(bytes: Buffer): string {
  if (bytes.at(-1) === 0) return 'erase';
  return bytes.readUInt32BE(0) === 4 && bytes.readUInt32BE(8) === 0 ? 'finish' : 'write';
}

function statsOf(inode: Inode): object {
  const isFile = inode instanceof SimulatedFile;
  return {
    dev: 1,
    ino: 1,
    mode: 0o700,
    size: isFile ? inode.size : 0,
    isFile: () => isFile,
    isDirectory: () => !isFile,
  };
}
