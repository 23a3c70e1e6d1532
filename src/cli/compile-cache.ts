import { lstatSync, mkdirSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import modules from 'node:module';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';

/** Other runtimes than Node.js may lack these. */
interface CompileCache {
  readonly enableCompileCache?: (folder: string) => unknown;
  readonly getCompileCacheDir?: () => string | undefined;
}

const writableByOthers = 0o022;
const openToOthers = 0o077;
const sticky = 0o1000;

/**
 * Lets Node.js keep the compiled code of the command for its next start. Child programs do not inherit that. Where there
 * is no safe folder, or the runtime has no such cache, the command only starts more slowly. `entry`: the command's main file.
 */
export function useCompileCache(entry: string | URL): void {
  const { enableCompileCache, getCompileCacheDir } = modules as CompileCache;
  const { NODE_COMPILE_CACHE, NODE_DISABLE_COMPILE_CACHE, XDG_CACHE_HOME = '' } = process.env;
  if (enableCompileCache === undefined || NODE_COMPILE_CACHE || NODE_DISABLE_COMPILE_CACHE !== undefined) return;
  try {
    const folder = privateFolderIn(isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : join(homedir(), '.cache'));
    if (folder === undefined) return;
    enableCompileCache(folderOfInstallation(folder, entry));
    const inUse = getCompileCacheDir?.();
    if (inUse !== undefined) removeUnfinished(inUse);
  } catch {
    // The user may have no home, or one that is read-only.
  }
}

/**
 * Node.js names its entries after the paths of the modules, and never removes any. So each installation gets a folder of its
 * own in `cache`, and a new one removes the others. Only the latest of those stays, because it may run during a rollout.
 */
export function folderOfInstallation(cache: string, entry: string | URL): string {
  // npm gives all files the same time of modification.
  const { ino, ctimeMs } = statSync(entry);
  const own = join(cache, `${ino}-${Math.floor(ctimeMs)}`);
  if (mkdirSync(own, { recursive: true }) === undefined) return own;
  const others = readdirSync(cache)
    .map((name) => join(cache, name))
    .filter((path) => path !== own)
    .sort((one, other) => lstatSync(other).mtimeMs - lstatSync(one).mtimeMs);
  for (const path of others.slice(1)) rmSync(path, { recursive: true, force: true });
  return own;
}

/**
 * Node.js writes each entry as `HASH.RANDOM` and then renames it. On a full disk it leaves these files behind, at every
 * exit. If another command is writing one just now, it only loses that entry.
 */
function removeUnfinished(folder: string): void {
  for (const name of readdirSync(folder)) {
    if (/^[0-9a-f]+\.\w{6}$/.test(name)) rmSync(join(folder, name), { force: true });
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
