/**
 * Syncs a file by its descriptor. The methods of a `FileHandle` would do the same, but Yarn's Plug'n'Play replaces that
 * class by one without them. The file must stay open until the promise has settled.
 */

import { fdatasync, fsync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';

/** Makes the content and all attributes durable; for a directory, its names. */
export const syncFile = ({ fd }: FileHandle): Promise<void> => promisify(fsync)(fd);

/** Makes the content and the size durable. */
export const syncContent = ({ fd }: FileHandle): Promise<void> => promisify(fdatasync)(fd);
