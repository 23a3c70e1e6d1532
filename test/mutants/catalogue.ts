import { readdirSync } from 'node:fs';
import type { Mutant } from './mutant.ts';

/** The files `NAME-mutants.ts` in the subfolders. */
const lists = readdirSync(new URL('.', import.meta.url), { encoding: 'utf8', recursive: true })
  .filter((path) => path.endsWith('-mutants.ts'))
  .sort();

const modules: readonly Record<string, readonly Mutant[]>[] = await Promise.all(
  lists.map((path) => import(new URL(path, import.meta.url).href)),
);

/** All bugs that `npm run mutants` plants, one at a time: whatever the lists export. */
export const catalogue: readonly Mutant[] = modules.flatMap((exported) => Object.values(exported).flat());
