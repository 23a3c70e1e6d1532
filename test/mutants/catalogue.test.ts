import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { catalogue } from './catalogue.ts';
import { mutantFiles, planted } from './plant.ts';

const at = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const fileOf = mutantFiles(at(''));

describe('the catalogue of mutants', () => {
  it.each(catalogue)('$id applies to the current sources', (mutant) => {
    const source = readFileSync(fileOf(mutant), 'utf8');

    // `npm run mutants -- --check` finds code that cannot run.
    expect(planted(mutant, source)).not.toBe(source);
    for (const path of mutant.killer.tests) expect(existsSync(at(path))).toBe(true);
  });

  it('names each of them once, and has at least 25', () => {
    expect(new Set(catalogue.map(({ id }) => id)).size).toBe(catalogue.length);
    expect(catalogue.length).toBeGreaterThanOrEqual(25);
  });

  it('refuses a text that is missing or occurs twice', () => {
    const mutant = { id: 'x', guard: '', in: 'f', find: 'a', plant: 'b', killer: { tests: [] } };

    expect(() => planted(mutant, 'xyz')).toThrow('occurs 0 times');
    expect(() => planted(mutant, 'aa')).toThrow('occurs 2 times');
  });
});
