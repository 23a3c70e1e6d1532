import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Mutation } from './mutant.ts';

/** The source with the bug in it. Throws unless the text occurs exactly once: otherwise the mutant proves nothing. */
export function planted({ id, in: where, find, plant }: Mutation, source: string): string {
  const count = source.split(find).length - 1;
  if (count !== 1) throw new Error(`mutant ${id}: its text occurs ${count} times in ${where}, expected once`);
  return source.split(find).join(plant);
}

/** The folders that mutants change. A name in the simulators is written as `sim/NAME`, because many are in the product too. */
export const sourceFolders: readonly string[] = ['raft', 'storage', 'src', 'test/sim'];

const declaration = /^(?:export )?(?:abstract )?(?:async )?(?:class|function\*?|const) (\w+)/gm;

/** Finds the files of mutants below `root`. */
export function mutantFiles(root: string): (mutant: Pick<Mutation, 'id' | 'in' | 'find'>) => string {
  const files = new Map<string, string[]>();
  for (const folder of sourceFolders) {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true, recursive: true })) {
      if (!entry.isFile() || !entry.name.endsWith('.ts')) continue;
      const path = join(entry.parentPath, entry.name);
      for (const [, declared = ''] of readFileSync(path, 'utf8').matchAll(declaration)) {
        const name = folder === 'test/sim' ? `sim/${declared}` : declared;
        files.set(name, [...(files.get(name) ?? []), path]);
      }
    }
  }
  return ({ id, in: where, find }) => {
    const declaring = [...new Set(files.get(where))];
    const fitting =
      declaring.length > 1 ? declaring.filter((path) => readFileSync(path, 'utf8').includes(find)) : declaring;
    const [path, ...others] = fitting;
    if (path !== undefined && others.length === 0) return path;
    throw new Error(`mutant ${id}: ${where} is declared in ${fitting.length} files that have its text`);
  };
}
