import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Mutation } from './mutant.ts';

/** The source with the bug in it. Throws unless the text occurs exactly once: otherwise the mutant proves nothing. */
export function planted({ id, in: where, find, plant }: Mutation, source: string): string {
  const count = source.split(find).length - 1;
  if (count !== 1) throw new Error(`mutant ${id}: its text occurs ${count} times in ${where}, expected once`);
  return source.split(find).join(plant);
}

const declaration = /^(?:export )?(?:abstract )?(?:async )?(?:class|function\*?|const) (\w+)/gm;

/** Finds the files of mutants below `root`. */
export function mutantFiles(root: string): (mutant: Pick<Mutation, 'id' | 'in'>) => string {
  const files = new Map<string, string[]>();
  for (const folder of ['raft', 'storage', 'src']) {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true, recursive: true })) {
      if (!entry.isFile() || !entry.name.endsWith('.ts')) continue;
      const path = join(entry.parentPath, entry.name);
      for (const [, name = ''] of readFileSync(path, 'utf8').matchAll(declaration)) {
        files.set(name, [...(files.get(name) ?? []), path]);
      }
    }
  }
  return ({ id, in: where }) => {
    if (where.includes('/')) return join(root, where);
    const [path, ...others] = files.get(where) ?? [];
    if (path !== undefined && others.length === 0) return path;
    throw new Error(`mutant ${id}: ${where} is declared in ${others.length + (path === undefined ? 0 : 1)} files`);
  };
}
