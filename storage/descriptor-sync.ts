/**
 * Syncs a file by its descriptor. The methods of a `FileHandle` would do the same, but Yarn's Plug'n'Play replaces that
 * class by one in which they throw. The file must stay open until the promise has settled.
 */

import { fdatasync, fsync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import { codeOf } from './error-facts.ts';

/** Makes the content and all attributes durable; for a directory, its names. */
export const syncFile = (file: FileHandle): Promise<void> =>
  promisify(fsync)(file.fd).catch(ifDisabled(() => file.sync()));

/** Makes the content and the size durable. */
export const syncContent = (file: FileHandle): Promise<void> =>
  promisify(fdatasync)(file.fd).catch(ifDisabled(() => file.datasync()));

/**
 * The permission model of Node.js allows a sync only by the handle. No other error may lead to a second attempt: that can
 * succeed although the system has dropped the data.
 */
const ifDisabled =
  (syncByHandle: () => Promise<void>) =>
  (error: unknown): Promise<void> =>
    codeOf(error) === 'ERR_ACCESS_DENIED' ? syncByHandle() : Promise.reject(error);
