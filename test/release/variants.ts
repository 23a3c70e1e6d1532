import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The variables of `process.env` that each test file reads, itself or through its imports from `test/`. */
export function variablesOfTests(): ReadonlyMap<string, ReadonlySet<string>> {
  const paths = globSync('test/**/*.ts', { exclude: ['**/node_modules'] }).sort();
  const modules = new Map(paths.map((path) => [path, moduleAt(path)]));
  const variablesOf = (path: string): ReadonlySet<string> => {
    const reached = new Set([path]);
    for (const each of reached) for (const target of modules.get(each)?.imports ?? []) reached.add(target);
    return new Set([...reached].flatMap((each) => modules.get(each)?.variables ?? []));
  };
  return new Map(paths.filter((path) => path.endsWith('.test.ts')).map((path) => [path, variablesOf(path)]));
}

function moduleAt(path: string): { readonly imports: readonly string[]; readonly variables: readonly string[] } {
  const text = readFileSync(path, 'utf8');
  const all = (pattern: RegExp): string[] => [...text.matchAll(pattern)].flatMap(([, found]) => found ?? []);
  return {
    imports: all(/ from '(\.[^']+)';$/gm).map((target) => join(dirname(path), target)),
    variables: all(/process\.env\['(\w+)'\]/g),
  };
}
