import type { FileSystemBlocks } from '../directory/disk-space.ts';
import type { FileIdReader } from '../directory/file-ids.ts';

/** A file that is open for writing. */
export interface OpenFile {
  /** Writes all of `bytes`, which must not change meanwhile. */
  write(bytes: Buffer, offset: number): Promise<void>;
  truncate(sizeBytes: number): Promise<void>;
  /** Makes the content and the size durable. */
  sync(): Promise<void>;
  /** No other call may be in progress. */
  close(): Promise<void>;
}

/** All that a running log and its watermark need of the file system. No call blocks the event loop. */
export interface Files {
  /** Opens a segment with these flags of the system. Commits wait for its writes, so they must wait for no other file. */
  openSegment(path: string, flags: number): Promise<OpenFile>;
  /** A new file is closed to other users. */
  open(path: string, flags: 'r+' | 'w+'): Promise<OpenFile>;
  rename(from: string, to: string): Promise<void>;
  /** Removes a file, if it exists. */
  remove(path: string): Promise<void>;
  /** Makes the names in a directory durable. */
  syncDirectory(path: string): Promise<void>;
  blocks(path: string): Promise<FileSystemBlocks>;
  readonly fileIds: FileIdReader;
}

/** For a write that has neither failed nor written anything. */
export const nothingWritten = (): Error => new Error('the file system accepts no more bytes');
