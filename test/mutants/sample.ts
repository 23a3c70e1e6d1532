import { createHash } from 'node:crypto';
import { needsBuild } from './judge.ts';
import type { Mutant } from './mutant.ts';

export const sampleSize = 5;

/**
 * A few mutants that depend only on `text`, such as the hash of a commit. A sample must be quick, so it has none that
 * need a build or name a long scenario, and it runs no seeds of the simulator.
 */
export function sampleOf(root: string, text: string, mutants: readonly Mutant[]): readonly Mutant[] {
  const isQuick = (mutant: Mutant): boolean =>
    !mutant.killer.tests.some((path) => path.includes('/scenarios')) && !needsBuild(root, mutant);
  const rankOf = ({ id }: Mutant): number => createHash('sha256').update(`${text} ${id}`).digest().readUInt32BE();
  return mutants
    .filter(isQuick)
    .sort((a, b) => rankOf(a) - rankOf(b))
    .slice(0, sampleSize)
    .map((mutant) => ({ ...mutant, killer: { tests: mutant.killer.tests } }));
}
