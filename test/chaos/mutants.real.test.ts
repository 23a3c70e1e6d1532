import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { mutantFiles, planted } from '../mutants/plant.ts';
import { visibleMutants } from './mutants.ts';

const fileOf = mutantFiles(fileURLToPath(new URL('../../', import.meta.url)));

describe('the mutants that a real cluster must detect', () => {
  it.each(visibleMutants)('$id applies to the current sources', (mutant) => {
    const source = readFileSync(fileOf(mutant), 'utf8');

    expect(planted(mutant, source)).not.toBe(source);
  });

  it('number at least five, without duplicates', () => {
    expect(new Set(visibleMutants.map(({ id }) => id)).size).toBe(visibleMutants.length);
    expect(visibleMutants.length).toBeGreaterThanOrEqual(5);
  });
});
