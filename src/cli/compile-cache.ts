import { lstatSync, mkdirSync, realpathSync } from 'node:fs';
import modules from 'node:module';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';

const writableByOthers = 0o022;
const openToOthers = 0o077;
const sticky = 0o1000;

/**
 * Lets Node.js keep the compiled code of the command for its next start. Child programs do not inherit that. Where there
 * is no safe folder, or Node.js has no such cache, the command only starts more slowly.
 */
export function useCompileCache(): void {
  const { enableCompileCache } = modules as { enableCompileCache?: (folder: string) => unknown };
  const { NODE_COMPILE_CACHE, NODE_DISABLE_COMPILE_CACHE, XDG_CACHE_HOME = '' } = process.env;
  if (enableCompileCache === undefined || NODE_COMPILE_CACHE || NODE_DISABLE_COMPILE_CACHE !== undefined) return;
  try {
    const folder = privateFolderIn(isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : join(homedir(), '.cache'));
    if (folder !== undefined) enableCompileCache(folder);
  } catch {
    // The user may have no home, or one that is read-only.
  }
}

/**
 * Makes the folder `holdfast` among the user's caches. Node.js runs the code that it finds there, so the result is
 * undefined if another user could change or replace that folder. Windows has no owners that Node.js could check.
 *
 * `caches` is never made, because the home of a service can be its data directory.
 */
export function privateFolderIn(caches: string, user: number | undefined = process.geteuid?.()): string | undefined {
  const parent = realpathSync(caches);
  // With `sudo`, the home can be that of another user.
  if (!isOwnFolder(parent, user, writableByOthers) || !hasSafeAncestors(parent, user)) return undefined;
  const folder = join(parent, 'holdfast');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  // The folders that Node.js makes in it can be writable by others, depending on the umask.
  return isOwnFolder(folder, user, openToOthers) ? folder : undefined;
}

function isOwnFolder(folder: string, user: number | undefined, forbiddenModes: number): boolean {
  const stats = lstatSync(folder);
  return stats.isDirectory() && stats.uid === user && (stats.mode & forbiddenModes) === 0;
}

/** In a sticky folder such as `/tmp`, everybody can add entries, but not replace those of others. */
function hasSafeAncestors(path: string, user: number | undefined): boolean {
  const above = dirname(path);
  if (above === path) return true;
  const { uid, mode } = lstatSync(above);
  const isSafe = (uid === user || uid === 0) && ((mode & writableByOthers) === 0 || (mode & sticky) !== 0);
  return isSafe && hasSafeAncestors(above, user);
}
