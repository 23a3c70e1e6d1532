import { realpath } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { isMissing } from './layout.ts';
import { checkWindowsPath } from './windows-path.ts';

/**
 * The full path of a data directory without the links above it, so that a process stays there when a link such as `current`
 * moves. The directory need not exist. If it is a link itself, it remains one, which the lock refuses.
 *
 * Returns the given path if the real one cannot be found or used, as under the permission model of Node.js.
 */
export async function realPathOf(directory: string): Promise<string> {
  try {
    const path = await belowRealParent(directory);
    checkWindowsPath(path);
    return process.permission?.has('fs.write', path) === false ? directory : path;
  } catch {
    return directory;
  }
}

async function belowRealParent(path: string): Promise<string> {
  const parent = dirname(path);
  if (parent === path) return path;
  // The function of `node:fs/promises` would also replace the mapped drives and short names of Windows.
  const real = await promisify(realpath)(parent).catch((error: unknown) => {
    if (isMissing(error)) return belowRealParent(parent);
    throw error;
  });
  return join(real, basename(path));
}
