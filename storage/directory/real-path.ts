import { realpath } from 'node:fs';
import { promisify } from 'node:util';
import { checkWindowsPath } from './windows-path.ts';

/**
 * The path of a directory without links, so that a store stays in it when a link such as `current` moves. Returns the
 * given path if the real one cannot be found or used, as under the permission model of Node.js.
 */
export async function realPathOf(directory: string): Promise<string> {
  try {
    // The function of `node:fs/promises` would also replace the mapped drives and short names of Windows.
    const path = await promisify(realpath)(directory);
    checkWindowsPath(path);
    return path;
  } catch {
    return directory;
  }
}
