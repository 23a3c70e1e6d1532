import { readdirSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, it } from 'vitest';
import { folders } from '../repo/folders.ts';
import { document, isThere, rowsOf, spansOf } from './markdown.ts';

/** The folders at or below `path` that have sources of their own. */
function sourceFoldersIn(path: string): readonly string[] {
  const items = readdirSync(new URL(`../../${path}`, import.meta.url), { withFileTypes: true });
  const below = items
    .filter((item) => item.isDirectory())
    .flatMap(({ name }) => sourceFoldersIn(posix.join(path, name)));
  return items.some(({ name }) => name.endsWith('.ts')) ? [path, ...below] : below;
}

const page = document('docs/internals/architecture.md');

/** The folders and files that have a row of their own. */
const described = rowsOf(page).flatMap(([first = '']) => /^`((?:src|raft|storage)\b[^`]*)`/.exec(first)?.[1] ?? []);

it('the architecture page has a row for every source folder and subfolder', () => {
  const all = ['raft', 'storage', 'src'].flatMap(sourceFoldersIn).filter((path) => path !== 'src');

  expect(all).toContain('storage/table/row-thread');
  expect(all.filter((path) => !described.includes(path))).toEqual([]);
});

it('the architecture page has no row for a folder that is gone', () => {
  expect(described.filter((path) => !isThere(path))).toEqual([]);
});

it('the architecture page names everything that has rules for its imports', () => {
  const named = spansOf(page);

  expect(folders.map(({ name }) => name).filter((name) => !named.includes(name))).toEqual([]);
});
