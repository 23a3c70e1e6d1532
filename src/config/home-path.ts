import { lstatSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { codeOf } from '../platform/index.ts';

/**
 * Replaces a leading `~/` by the home directory. Shells do that only at the begin of a word, so not in `--flag=~/x`, and
 * nobody does it in files.
 *
 * Releases up to 0.2.0 took `~` for the name of a folder. If the path exists in such a folder, it stays in use: a node
 * would otherwise start without its data.
 */
export const homePath = (path: string): string => (startsAtHome(path) && isAbsent(path) ? inHome(path) : path);

/** Says that a result of `homePath` lies in a folder named `~`, and what to do. Undefined for all other paths. */
export function tildeFolderWarning(path: string): string | undefined {
  if (!startsAtHome(path)) return undefined;
  const home = inHome(path);
  const remedy = isAbsent(home)
    ? `stop the node and move it to ${home}, or name it by its full path`
    : `name it by its full path, as ${home} exists too, and the node must not start with that`;
  return `${path} is taken from a folder named "~", not from the home directory, so it is ${resolve(path)}: ${remedy}`;
}

/** A result of `homePath` for a command that is typed into a shell, which would take `~` for the home directory. */
export const shellPath = (path: string): string => (startsAtHome(path) ? `./${path}` : path);

/** A path that cannot be examined may exist, for example in a folder of another user. */
export function isAbsent(path: string): boolean {
  try {
    lstatSync(path);
    return false;
  } catch (error) {
    return codeOf(error) === 'ENOENT' || codeOf(error) === 'ENOTDIR';
  }
}

const startsAtHome = (path: string): boolean => /^~(?:[/\\]|$)/.test(path);

const inHome = (path: string): string => join(homedir(), path.slice(1));
