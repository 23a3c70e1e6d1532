import { readFileSync } from 'node:fs';
import { packageFile } from '../platform/index.ts';

/** A file of the page, as it is sent. */
export interface PageFile {
  readonly type: string;
  readonly content: Buffer;
}

const types = {
  'index.html': 'text/html; charset=utf-8',
  'style.css': 'text/css; charset=utf-8',
  'main.js': 'text/javascript; charset=utf-8',
  'icon.svg': 'image/svg+xml',
} as const;

/** Reads the files of the page by name. Throws if the package is not built. */
export const readPageFiles = (): ReadonlyMap<string, PageFile> =>
  new Map(
    Object.entries(types).map(([name, type]) => [
      name,
      { type, content: readFileSync(packageFile(`dist/web/${name}`)) },
    ]),
  );
