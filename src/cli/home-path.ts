import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';

/**
 * Replaces a leading `~/` by the home directory. Shells do that only at the begin of a word, so not in `--flag=~/x`, and
 * nobody does it in files.
 *
 * Releases up to 0.2.0 took `~` for the name of a folder. If the path exists in such a folder, it stays in use: a node
 * would otherwise start without its data.
 */
export const homePath = (path: string): string => (startsAtHome(path) && !existsSync(path) ? inHome(path) : path);

/** Says that a result of `homePath` lies in a folder named `~`, and what to do. Undefined for all other paths. */
export function tildeFolderWarning(path: string): string | undefined {
  if (!startsAtHome(path)) return undefined;
  const remedy = `stop the node and move it to ${inHome(path)}, or name it by its full path`;
  return `${path} is taken from a folder named "~", not from the home directory, because ${resolve(path)} exists: ${remedy}`;
}

const startsAtHome = (path: string): boolean => /^~(?:[/\\]|$)/.test(path);

const inHome = (path: string): string => join(homedir(), path.slice(1));
