import { partiesTextOf } from '../../errors.ts';
import { codeOf, encryptionNeeded } from '../../platform/index.ts';

/**
 * Exit codes of `holdfast` itself. Otherwise it exits with the code of the command that it runs, or with 128 + n after
 * signal n.
 */
export const exitCodes = {
  /** There was nothing to release or to close. */
  nothingDone: 1,
  /** Wrong flags, names, environment or configuration. */
  usage: 64,
  /** No node or no quorum was reachable in time. */
  unavailable: 69,
  /** An internal error in Holdfast. */
  internal: 70,
  /** The data directory is in use or damaged, or belongs to another node. */
  dataDir: 73,
  /** Standard output cannot be written, for example on a full disk. */
  output: 74,
  /** The lock was not acquired in time, or the request would have caused a deadlock. */
  notInTime: 75,
  /** The certificate, token or permissions of this client do not suffice. */
  denied: 77,
  /** The lock was lost, and the command was killed. */
  lost: 76,
  /** The command exists but cannot be executed. */
  notExecutable: 126,
  /** The command does not exist. */
  notFound: 127,
} as const;

/** Ends the program with a message and an exit code, without a stack trace. */
export class CommandFailure extends Error {
  readonly exitCode: number;

  constructor(exitCode: number, message: string, options?: ErrorOptions) {
    super(message, options);
    this.exitCode = exitCode;
  }
}

export const usageFailure = (message: string): CommandFailure => new CommandFailure(exitCodes.usage, message);

const byErrorCode: ReadonlyMap<string, number> = new Map([
  ['INVALID_ARGUMENT', exitCodes.usage],
  ['INVALID_NAME', exitCodes.usage],
  ['KIND_MISMATCH', exitCodes.usage],
  ['SEMAPHORE_LIMIT', exitCodes.usage],
  ['TIMEOUT', exitCodes.notInTime],
  ['DEADLOCK', exitCodes.notInTime],
  ['QUEUE_FULL', exitCodes.notInTime],
  ['LOCK_LOST', exitCodes.lost],
  ['SESSION_EXPIRED', exitCodes.lost],
  ['CORRUPT_STORAGE', exitCodes.dataDir],
  ['DATA_DIR_IN_USE', exitCodes.dataDir],
  ['QUARANTINED', exitCodes.dataDir],
  ['REMOVED', exitCodes.dataDir],
  ['PERMISSION_DENIED', exitCodes.denied],
  ['CONNECTION', exitCodes.unavailable],
  ['NOT_READY', exitCodes.unavailable],
  ['OVERLOADED', exitCodes.unavailable],
  ['LIMIT_EXCEEDED', exitCodes.unavailable],
  ['SHUTTING_DOWN', exitCodes.unavailable],
  ['WRONG_CLUSTER', exitCodes.unavailable],
  ['EVENTS_LOST', exitCodes.unavailable],
  ['UPGRADE_PENDING', exitCodes.unavailable],
  ['BACKEND', exitCodes.unavailable],
  ['EADDRINUSE', exitCodes.unavailable],
  ['EADDRNOTAVAIL', exitCodes.unavailable],
]);

/** Returns the exit code for an error. */
export function exitCodeFor(error: unknown): number {
  if (error instanceof CommandFailure) return error.exitCode;
  return byErrorCode.get(codeOf(error) ?? '') ?? exitCodes.internal;
}

/** Returns the message for the user, with who holds the lock or has ended the hold. Only internal errors include a stack trace. */
export function messageFor(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (exitCodeFor(error) === exitCodes.internal) return error.stack ?? error.message;
  const text = `${inPlainWords(error.message)}${partiesTextOf(error)}`;
  const cause = error.cause instanceof Error ? error.cause.message : '';
  const isIncluded = error.message.includes(cause) || text.includes(inPlainWords(cause));
  return isIncluded ? text : `${text} (${inPlainWords(cause)})`;
}

const fileErrors: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'does not exist'],
  ['EACCES', 'cannot be opened: this user has no permission'],
  ['EISDIR', 'is a directory, not a file'],
  ['ENOTDIR', 'has a file instead of a directory in its path'],
]);

/** Rewrites texts of the system and the library for users of the command line. */
export const inPlainWords = (text: string): string =>
  withPlainFileErrors(text)
    .replace('EISDIR: illegal operation on a directory, read', 'it is a directory, not a file')
    .replace(/^spawn (.+) ENOENT$/, 'the program "$1" was not found')
    .replace(/^spawn (.+) EACCES$/, 'the program "$1" cannot be executed: check its permissions')
    .replaceAll(encryptionNeeded(), encryptionNeeded('use --tls-dir'));

/**
 * Replaces the system's text about a file, such as `ENOENT: no such file or directory, open 'a.json'`. Each
 * try begins at the start of a word, or a long word would take quadratic time.
 */
const withPlainFileErrors = (text: string): string =>
  text.replace(
    /(?:(?<!\S)(\S+): )?\b(E[A-Z]+): [a-z ]+(?:, \w+)? '([^']+)'/g,
    (whole, before: string | undefined, code, path) => {
      const reason = fileErrors.get(code);
      const start = before === undefined || before === path ? '' : `${before}: `;
      return reason === undefined ? whole : `${start}${path} ${reason}`;
    },
  );
