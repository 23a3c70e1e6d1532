import { constants } from 'node:os';
import { getSystemErrorName } from 'node:util';
import { describe, expect, test } from 'vitest';
import { isDiskFull, toStorageError } from '../../storage/translate-error.ts';
import { needsPosix } from '../systems.ts';

/** An error of LevelDB as `level` gives it: all that it says of its cause is the system's message. */
const levelError = (code: string, message: string): Error =>
  Object.assign(new Error('Database failed to open'), {
    code: 'LEVEL_DATABASE_NOT_OPEN',
    cause: Object.assign(new Error(`IO error: ${message}`), { code }),
  });

const lock = '/data/read-only file system/lock/LOCK';

describe('a failure to lock a data directory', () => {
  test.each([
    ['LEVEL_LOCKED', `lock ${lock}: Resource temporarily unavailable`, 'DATA_DIR_IN_USE', 'in use by another process'],
    ['LEVEL_LOCKED', `LockFile ${lock}: it is being used by another process.`, 'DATA_DIR_IN_USE', 'in use by another'],
    ['LEVEL_LOCKED', `LockFile ${lock}: Access is denied.\r\n`, 'DATA_DIR_NOT_WRITABLE', 'by this user'],
    ['LEVEL_LOCKED', `LockFile ${lock}: The media is write protected.\r\n`, 'DATA_DIR_NOT_WRITABLE', 'mount it'],
    ['LEVEL_LOCKED', `LockFile ${lock}: There is not enough space on the disk.\r\n`, 'BACKEND', 'on a full disk'],
    ['LEVEL_LOCKED', `lock ${lock}: Stale NFS file handle`, 'BACKEND', 'could not be locked'],
    ['LEVEL_IO_ERROR', `${lock}: Disc quota exceeded`, 'BACKEND', 'on a full disk'],
    ['LEVEL_LOCKED', `lock ${lock}: No locks available`, 'DATA_DIR_UNSAFE', 'without file locks'],
    ['LEVEL_LOCKED', `lock ${lock}: Input/output error`, 'BACKEND', 'could not be locked'],
    ['LEVEL_IO_ERROR', `${lock}: Permission denied`, 'DATA_DIR_NOT_WRITABLE', 'cannot be written to by this user'],
    ['LEVEL_IO_ERROR', `${lock}: Read-only file system`, 'DATA_DIR_NOT_WRITABLE', 'on a read-only file system'],
    ['LEVEL_IO_ERROR', `${lock}: Too many open files`, 'BACKEND', 'too many open files'],
    ['LEVEL_IO_ERROR', `${lock}: No space left on device`, 'BACKEND', 'free some space outside of the data directory'],
    ['LEVEL_IO_ERROR', `${lock}: No space left on device`, 'BACKEND', 'inodes'],
    ['LEVEL_IO_ERROR', `${lock}: File too large`, 'BACKEND', 'ulimit -f'],
  ])('%s, %s: says %s, "%s"', (code, message, expected, words) => {
    const error = levelError(code, message);

    expect(toStorageError(error, '/data')).toMatchObject({
      code: expected,
      message: expect.stringContaining(words),
      cause: error,
    });
  });
});

test('a used-up quota is a full disk, by the code that Node.js gives it', () => {
  needsPosix('EDQUOT');
  expect(isDiskFull({ code: getSystemErrorName(-constants.errno.EDQUOT) })).toBe(true);
});

test('an error with a circular cause chain is converted without looping', () => {
  const error: Error = new Error('round', { cause: undefined });
  error.cause = error;

  expect(toStorageError(error, '/data').code).toBe('BACKEND');
});

test('a denial by the permission model names the path, and does not blame the disk', () => {
  const denial = Object.assign(new Error('restricted'), { code: 'ERR_ACCESS_DENIED', resource: '/proc/self/fd' });

  const { message } = toStorageError(denial, '/data');

  expect(message).toContain('the permission model of Node.js denies /proc/self/fd');
  expect(message).not.toContain('disk');
});

test('a folder that cannot be renamed is no fault of the disk', () => {
  const error = Object.assign(new Error("EXDEV: cross-device link not permitted, rename '/data/log'"), {
    code: 'EXDEV',
  });

  expect(toStorageError(error, '/data')).toMatchObject({
    code: 'DATA_DIR_UNSAFE',
    message: expect.stringContaining('copy the whole directory'),
  });
});
