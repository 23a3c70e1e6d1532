import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Debian keeps servers outside of a user's path. */
export const findProgram = (name: string): string | undefined =>
  [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin']
    .map((folder) => join(folder, name))
    .find((path) => existsSync(path));
