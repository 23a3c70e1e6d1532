import type * as FileSystem from 'node:fs';
import type * as WorkerThreads from 'node:worker_threads';
import type { FileSystemBlocks } from '../directory/disk-space.ts';

/** The system calls that a file thread makes. */
export interface FileCalls {
  open(path: string, flags: number): number;
  /** Returns the number of bytes that were written. */
  write(descriptor: number, bytes: Uint8Array, offset: number): number;
  ftruncate(descriptor: number, sizeBytes: number): void;
  fdatasync(descriptor: number): void;
  fsync(descriptor: number): void;
  close(descriptor: number): void;
  rename(from: string, to: string): void;
  unlink(path: string): void;
  statfs(path: string): FileSystemBlocks;
  /** Returns only the device and inode of each file. */
  stat(paths: readonly string[]): readonly (string | FileFailure)[];
}

export type FileRequest = { [Name in keyof FileCalls]: [Name, ...Parameters<FileCalls[Name]>] }[keyof FileCalls];

/** An `Error` would lose its code on the way to another thread. */
export interface FileFailure {
  readonly failure: { readonly message: string };
}

export type FileReply = ReturnType<FileCalls[keyof FileCalls]> | FileFailure;

/** The `workerData` of a file thread. It has one request at a time. The arrays are in shared memory. */
export interface FileThreadTask {
  /** Becomes 1 when a request is complete. The thread resets it. */
  readonly signal: Int32Array;
  /** Descriptor, length and offset of a write of `bytes`. A negative length means that the request is in `port`. */
  readonly write: Float64Array;
  readonly bytes: Uint8Array;
  /** For all other requests, and for the replies. */
  readonly port: WorkerThreads.MessagePort;
}

/**
 * The program of a file thread, as text. A shared node or a fleet may start its node long after its process, when an
 * upgrade has replaced or removed the files of this package.
 */
export const programText = (): string =>
  `Promise.all([import('node:fs'), import('node:worker_threads')]).then((modules) => (${serveFileCalls})(...modules))`;

/** Runs from its own text, so it can use nothing else of this module. */
function serveFileCalls(fs: typeof FileSystem, threads: typeof WorkerThreads): never {
  const { signal, write, bytes, port }: FileThreadTask = threads.workerData;
  const failureOf = (error: unknown): FileFailure => {
    const { message, code, errno, syscall, path } = Object(error);
    const failure = { message, code, errno, syscall, path };
    return { failure };
  };
  const idOf = (path: string): string | FileFailure => {
    try {
      const { dev, ino } = fs.statSync(path, { bigint: true });
      return `${dev}:${ino}`;
    } catch (error) {
      return failureOf(error);
    }
  };
  const calls: FileCalls = {
    open: (path, flags) => fs.openSync(path, flags, 0o600),
    write: (descriptor, content, offset) => fs.writeSync(descriptor, content, 0, content.length, offset),
    ftruncate: fs.ftruncateSync,
    fdatasync: fs.fdatasyncSync,
    fsync: fs.fsyncSync,
    close: fs.closeSync,
    rename: fs.renameSync,
    unlink: fs.unlinkSync,
    stat: (paths) => paths.map(idOf),
    statfs(path) {
      const { type, bsize, frsize = 0, blocks, bavail, files = 0, ffree = 0 }: FileSystemBlocks = fs.statfsSync(path);
      return { type, bsize, frsize, blocks, bavail, files, ffree };
    },
  };
  const execute = (): FileReply => {
    const { 0: descriptor = -1, 1: length = -1, 2: offset = 0 } = write;
    if (length >= 0) return calls.write(descriptor, bytes.subarray(0, length), offset);
    const request: FileRequest = threads.receiveMessageOnPort(port)?.message;
    return Reflect.apply(calls[request[0]], undefined, request.slice(1));
  };
  for (;;) {
    // The notification of a request can arrive after its reply, so waking up proves nothing.
    while (Atomics.exchange(signal, 0, 0) === 0) Atomics.wait(signal, 0, 0);
    try {
      port.postMessage(execute());
    } catch (error) {
      port.postMessage(failureOf(error));
    }
  }
}
