import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, sep } from 'node:path';
import { isMissing } from '../../../storage/directory/layout.ts';
import { codeOf } from '../../../storage/translate-error.ts';

/** The content of all files of a data directory at one moment, by path. It is never changed. */
export type Image = ReadonlyMap<string, Buffer>;

/** Thousands of copies are opened and removed, which is faster in memory than on a disk. */
export const copiesRoot: string =
  process.platform === 'linux' && existsSync('/dev/shm') && !tmpdir().startsWith('/dev/shm/') ? '/dev/shm' : tmpdir();

export function imageOf(directory: string): Image {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  return new Map(
    files.flatMap((path) => {
      const bytes = readIfThere(path);
      return bytes === undefined ? [] : [[path.slice(directory.length + 1).replaceAll(sep, '/'), bytes] as const];
    }),
  );
}

/** A running store may remove files during the copy. */
function readIfThere(path: string): Buffer | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if (isMissing(error)) return undefined;
    // On Windows, nobody else can open a lock file, which is always empty.
    if (codeOf(error) === 'EBUSY' && path.endsWith('LOCK')) return Buffer.alloc(0);
    throw error;
  }
}

/** Writes `image` to `directory`, which must not exist. Paths that end with a slash become empty directories. */
export function writeImage(image: Image, directory: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const made = new Set<string>();
  for (const [path, bytes] of image) {
    const folder = path.endsWith('/') ? path : dirname(path);
    if (!made.has(folder)) mkdirSync(join(directory, folder), { recursive: true, mode: 0o700 });
    made.add(folder);
    if (!path.endsWith('/')) writeFileSync(join(directory, path), bytes);
  }
}

/** Returns `image` with changed files. Files with undefined are removed. */
export function changed(image: Image, changes: ReadonlyMap<string, Buffer | undefined>): Image {
  const next = new Map(image);
  for (const [path, bytes] of changes) {
    if (bytes === undefined) next.delete(path);
    else next.set(path, bytes);
  }
  return next;
}

/** The content of a file, which must exist. */
export function fileIn(image: Image, path: string): Buffer {
  const bytes = image.get(path);
  if (bytes === undefined) throw new Error(`no file ${path} among ${[...image.keys()].join(', ')}`);
  return bytes;
}

/** The kind of a file, without the numbers and hexadecimal digits in its name. */
export function kindOf(path: string): string {
  const [folder = '', name = ''] = path.includes('/') ? path.split('/') : ['', path];
  const kind = name
    .replace(/^MANIFEST-\d+$/, 'MANIFEST')
    .replace(/^\d+\.log$/, 'write-ahead log')
    .replace(/^\d+\.ldb$/, 'table file');
  return folder === '' ? kind : `${folder.replace(/-\d+$/, '')}/${kind}`;
}
