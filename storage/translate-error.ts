import { constants } from 'node:os';
import { corrupt, StorageError, type StorageErrorCode } from './errors.ts';

/** The error codes and messages of an error and all its causes. The messages are joined to one text. */
interface Symptoms {
  readonly codes: readonly string[];
  readonly text: string;
}

interface Diagnosis {
  readonly fits: (symptoms: Symptoms) => boolean;
  readonly code: StorageErrorCode;
  /** Follows the path in the message. */
  readonly finding: string;
  readonly advice: string;
}

const has =
  (...wanted: readonly string[]) =>
  ({ codes }: Symptoms): boolean =>
    codes.some((code) => wanted.includes(code));

/** Only the end of the text is the system's own message. Before it comes a path, which may contain anything. */
const ends =
  (...wanted: readonly string[]) =>
  ({ text }: Symptoms): boolean =>
    wanted.some((words) => text.toLowerCase().replace(/\W+$/, '').endsWith(`: ${words}`));

const failsToLock = has('LEVEL_LOCKED');

/** libuv has no name for `EDQUOT`, so Node.js gives its number. */
const quotaCode = `Unknown system error -${constants.errno.EDQUOT}`;

/** As Linux, macOS and an English Windows say it. */
const fullDiskTexts = [
  'no space left on device',
  'disk quota exceeded',
  'disc quota exceeded',
  'there is not enough space on the disk',
  'the disk is full',
];

const lacksSpace = (symptoms: Symptoms): boolean =>
  has('ENOSPC', 'EDQUOT', quotaCode)(symptoms) || ends(...fullDiskTexts)(symptoms);

/**
 * LevelDB reports only the system's message, so failures can only be distinguished by that text. The first match
 * counts.
 */
const diagnoses: readonly Diagnosis[] = [
  {
    fits: (symptoms) =>
      failsToLock(symptoms) &&
      ends('no locks available', 'operation not supported', 'function not implemented')(symptoms),
    code: 'DATA_DIR_UNSAFE',
    finding: 'is on a file system without file locks',
    advice: 'use a local disk, or mount this one with locks',
  },
  {
    fits: (symptoms) =>
      failsToLock(symptoms) &&
      ends('input/output error', 'i/o error', 'stale file handle', 'stale nfs file handle')(symptoms),
    code: 'BACKEND',
    finding: 'could not be locked',
    advice: 'check the disk or file system',
  },
  {
    fits: (symptoms) =>
      has('EMFILE', 'ENFILE')(symptoms) || ends('too many open files', 'no file descriptors available')(symptoms),
    code: 'BACKEND',
    finding: 'could not be opened, because this process or machine has too many open files',
    advice: 'raise the limit ("ulimit -n"), or look for a file descriptor leak',
  },
  {
    fits: lacksSpace,
    code: 'BACKEND',
    finding: 'is on a full disk, or has run out of inodes or quota',
    advice:
      'see which with "df" and "df -i", free some space outside of the data directory, then start this process again',
  },
  {
    fits: (symptoms) => has('EFBIG')(symptoms) || ends('file too large')(symptoms),
    code: 'BACKEND',
    finding: 'needs a larger file than this process may write',
    advice: 'raise the limit ("ulimit -f"), then start this process again',
  },
  {
    fits: (symptoms) =>
      has('EROFS')(symptoms) || ends('read-only file system', 'the media is write protected')(symptoms),
    code: 'DATA_DIR_NOT_WRITABLE',
    finding: 'is on a read-only file system',
    advice: 'mount it writable; if it already was, check for disk errors',
  },
  // On Windows, every failure to open the lock file is a failure to lock, so the causes above come first.
  {
    fits: (symptoms) => failsToLock(symptoms) && !ends('access is denied')(symptoms),
    code: 'DATA_DIR_IN_USE',
    finding: 'is in use by another process',
    advice: 'stop that one, or give each member of the cluster a directory of its own',
  },
  {
    fits: (symptoms) => process.platform === 'win32' && has('EBUSY')(symptoms),
    code: 'BACKEND',
    finding: 'has a file that another program keeps open',
    advice: 'exclude the directory from virus scans and synchronization, then start this process again',
  },
  {
    fits: (symptoms) => has('EACCES', 'EPERM')(symptoms) || ends('permission denied', 'access is denied')(symptoms),
    code: 'DATA_DIR_NOT_WRITABLE',
    finding: 'cannot be written to by this user',
    advice: 'change its owner to the user that the node runs as',
  },
  {
    fits: has('EXDEV'),
    code: 'DATA_DIR_UNSAFE',
    finding: 'has a folder that cannot be renamed, as when it is part of the image of a container',
    advice: 'copy the whole directory with "cp -a", best to a volume, then try again with the copy and use only that',
  },
  {
    fits: has('ENOTDIR', 'EEXIST'),
    code: 'DATA_DIR_UNSAFE',
    finding: 'is not a directory, or has a file in its path',
    advice: 'check the path',
  },
];

/**
 * If a table file contains a block position outside the file, LevelDB itself reports this errno. It means damaged data
 * and not a disk error.
 */
const handleOutsideFile = /\.(ldb|sst): Invalid argument/;

function symptomsOf(error: unknown): Symptoms {
  const causes = causesOf(error);
  const codes = causes.flatMap((cause) => codeOf(cause) ?? []);
  return { codes, text: causes.length === 0 ? String(error) : causes.map(messageOf).join(': ') };
}

/** Whether `error` means that the disk is full, or a quota is used up. */
export const isDiskFull = (error: unknown): boolean => lacksSpace(symptomsOf(error));

/** Converts an error of LevelDB or the file system into a `StorageError` about `path`. */
export function toStorageError(error: unknown, path: string): StorageError {
  if (error instanceof StorageError) return error;
  const { codes, text } = symptomsOf(error);
  if (codes.includes('LEVEL_CORRUPTION') || handleOutsideFile.test(text)) {
    return corrupt(`LevelDB reports ${path} as damaged (${text})`, error);
  }
  const denial = causesOf(error).find((cause) => codeOf(cause) === 'ERR_ACCESS_DENIED');
  if (denial !== undefined) {
    const what = ('resource' in denial && denial.resource) || 'a call';
    const finding = `the permission model of Node.js denies ${what} to the store at ${path}`;
    return new StorageError('BACKEND', `${finding} (${text}): see what to allow in docs/platforms.md`, error);
  }
  const found = diagnoses.find(({ fits }) => fits({ codes, text }));
  if (found === undefined) {
    const message = `storage failed at ${path} (${text}): check the disk, then start this process again`;
    return new StorageError('BACKEND', message, error);
  }
  return new StorageError(found.code, `${path} ${found.finding} (${text}): ${found.advice}`, error);
}

/**
 * The `code` of an error. Errors of Node and LevelDB are instances of the main context's `Error` class. This code may
 * run in another context (`node:vm`), as it does under Jest, so it does not use `instanceof Error`.
 */
export function codeOf(error: unknown): string | undefined {
  return isObject(error) && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}

/** `error` and its causes, outermost first. The number is limited, because a chain of causes may be circular. */
function causesOf(error: unknown): readonly object[] {
  const causes: object[] = [];
  for (let cause = error; isObject(cause) && causes.length < causesMax; cause = 'cause' in cause && cause.cause) {
    causes.push(cause);
  }
  return causes;
}

export const messageOf = (error: unknown): string =>
  isObject(error) && 'message' in error ? String(error.message) : String(error);

const causesMax = 10;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
