import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { catalogue } from './catalogue.ts';
import { KillerRecord, recordPath } from './killer-record.ts';
import type { Mutant } from './mutant.ts';
import { mutantFiles, planted } from './plant.ts';

const at = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const fileOf = mutantFiles(at(''));

function problemsOf(mutant: Mutant): readonly string[] {
  try {
    const source = readFileSync(fileOf(mutant), 'utf8');
    if (planted(mutant, source) === source) return ['changes nothing'];
  } catch (error) {
    return [String(error)];
  }
  return mutant.killer.tests.filter((path) => !existsSync(at(path))).map((path) => `${path} does not exist`);
}

describe('the catalogue of mutants', () => {
  // `npm run mutants -- --check` finds code that cannot run.
  it('has only mutants that apply to the current sources, and whose tests exist', () => {
    expect(catalogue.flatMap((mutant) => problemsOf(mutant).map((problem) => `${mutant.id}: ${problem}`))).toEqual([]);
  });

  it('names each of them once, and has at least 25', () => {
    expect(new Set(catalogue.map(({ id }) => id)).size).toBe(catalogue.length);
    expect(catalogue.length).toBeGreaterThanOrEqual(25);
  });

  it('has each mutant of the record of killers, whose test file exists and is among the tests of that mutant', () => {
    const stale = [...new KillerRecord(at(recordPath)).killers].filter(([id, { path }]) => {
      const tests = catalogue.find((mutant) => mutant.id === id)?.killer.tests ?? [];
      return !existsSync(at(path)) || !tests.some((listed) => path.startsWith(listed));
    });

    expect(stale, `correct or remove these lines of ${recordPath}`).toEqual([]);
  });

  it('has a recorded killer for each mutant', () => {
    const record = new KillerRecord(at(recordPath));
    const unrecorded = catalogue.map(({ id }) => id).filter((id) => record.get(id) === undefined);

    expect(unrecorded, 'run npm run mutants -- --unrecorded').toEqual([]);
  });

  it('refuses a text that is missing or occurs twice', () => {
    const mutant = { id: 'x', guard: '', in: 'f', find: 'a', plant: 'b', killer: { tests: [] } };

    expect(() => planted(mutant, 'xyz')).toThrow('occurs 0 times');
    expect(() => planted(mutant, 'aa')).toThrow('occurs 2 times');
  });
});
