export type StorageErrorCode =
  /** The directory is open in another process, or in another store of this process. */
  | 'DATA_DIR_IN_USE'
  /** The path is a file, a link, or a directory that others may write to. */
  | 'DATA_DIR_UNSAFE'
  /** There is no permission, the file system is read-only, or nothing can be created there. */
  | 'DATA_DIR_NOT_WRITABLE'
  /** The directory belongs to a node with another name. */
  | 'WRONG_NODE'
  /** The directory contains a log but no identity. It must not be treated as an empty node. */
  | 'IDENTITY_LOST'
  /** The data was written by a newer version of this package, or by an unreleased build. */
  | 'NEWER_FORMAT'
  /** Stored bytes do not match their checksum, or records contradict each other. */
  | 'CORRUPT_STORAGE'
  /** Opening made no progress for the configured time. */
  | 'OPEN_TIMEOUT'
  /** The disk or LevelDB failed; `cause` has the details. The operation may or may not have been executed. */
  | 'BACKEND'
  /** The call violates the contract of `Store`, which is a bug of the caller. */
  | 'MISUSE'
  /** The store was closed. */
  | 'CLOSED';

/** The error type of all stores. `message` says what was found and what to do about it. */
export class StorageError extends Error {
  readonly code: StorageErrorCode;

  constructor(code: StorageErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'StorageError';
    this.code = code;
  }
}

/** Throws a `MISUSE` error if the caller violates the contract. */
export function assertContract(condition: boolean, expectation: string): asserts condition {
  if (!condition) throw misuse(expectation);
}

export const misuse = (what: string): StorageError => new StorageError('MISUSE', `storage: ${what}`);

export const corrupt = (what: string, cause?: unknown): StorageError =>
  new StorageError(
    'CORRUPT_STORAGE',
    `${what}; this data must not be used: replace this member, or restore a backup if it is the only one`,
    cause,
  );
