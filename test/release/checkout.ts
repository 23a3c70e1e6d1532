import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';

const git = (...args: readonly string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();

/** The hash of the committed files. Unlike that of the commit, it survives a new message. */
export const committedTree = (): string => git('rev-parse', 'HEAD^{tree}');

export const hasUncommittedChanges = (): boolean =>
  git('--no-optional-locks', 'status', '--porcelain', '--untracked-files=no') !== '';

/** A clone of the present commit, with its history. */
export function temporaryClone(): TemporaryDirectory {
  const directory = temporaryDirectory();
  // Some tests run the package as another user.
  chmodSync(directory.path, 0o755);
  git('-c', 'advice.detachedHead=false', 'clone', '--quiet', '.', directory.path);
  return directory;
}
