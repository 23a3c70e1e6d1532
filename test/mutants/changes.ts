import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Mutation } from './mutant.ts';
import { mutantFiles, sourceFolders } from './plant.ts';

/** The mutants in changed lines, then those of changed files by their distance from a change, then all others. */
export function changedFirst<T extends Mutation>(root: string, commit: string, mutants: readonly T[]): readonly T[] {
  const changes = changedLines(root, commit);
  const fileOf = mutantFiles(root);
  const distanceOf = (mutant: T): number => {
    const file = fileOf(mutant);
    const [before = ''] = readFileSync(file, 'utf8').split(mutant.find);
    const first = before.split('\n').length;
    const last = first + mutant.find.split('\n').length - 1;
    const distances = (changes.get(file) ?? []).map((lines) => Math.max(0, lines.first - last, first - lines.last));
    return Math.min(Number.MAX_SAFE_INTEGER, ...distances);
  };
  return mutants
    .map((mutant) => ({ mutant, distance: distanceOf(mutant) }))
    .sort((a, b) => a.distance - b.distance)
    .map(({ mutant }) => mutant);
}

interface Lines {
  readonly first: number;
  readonly last: number;
}

/** The lines of the working tree that differ from the commit, by file. */
function changedLines(root: string, commit: string): ReadonlyMap<string, readonly Lines[]> {
  const flags = ['--unified=0', '--find-renames', '--no-prefix', '--no-color', '--no-ext-diff'];
  const options = { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 27 } as const;
  const diff = execFileSync('git', ['diff', ...flags, commit, '--', ...sourceFolders], options);
  const changes = new Map<string, readonly Lines[]>();
  for (const section of diff.split(/^\+\+\+ /m).slice(1)) {
    const hunks = [...section.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))?/gm)].map(([, start, count = 1]) => ({
      first: Number(start),
      last: Number(start) + Math.max(0, Number(count) - 1),
    }));
    changes.set(join(root, section.slice(0, section.indexOf('\n'))), hunks);
  }
  return changes;
}
