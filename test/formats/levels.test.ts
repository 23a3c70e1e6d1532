import { describe, expect, it } from 'vitest';
import { knownLevels } from '../../src/commands/levels.ts';
import { formatsByLevel, levelsOf, places } from './format-levels.ts';
import { knownFormats } from './known-formats.ts';

const kinds = Object.keys(places) as readonly (keyof typeof knownFormats)[];

describe('the table of levels', () => {
  it.each(kinds)('has each %s at exactly one level', (kind) => {
    const wrong = knownFormats[kind].filter((format) => levelsOf(kind, format).length !== 1);

    expect(wrong).toEqual([]);
  });

  it('has no format that the sources do not use', () => {
    for (const place of new Set(Object.values(places))) {
      const used = kinds
        .filter((kind) => places[kind] === place)
        .flatMap((kind): readonly string[] => knownFormats[kind]);
      // The type of this query is declared in a separate file.
      const known = place === 'queries' ? [...used, 'events'] : used;
      const declared = Object.values(formatsByLevel).flatMap((formats) => [...formats[place]].map(String));

      expect(declared.filter((format) => !known.includes(format))).toEqual([]);
    }
  });

  it('begins with level 1 and has no gaps', () => {
    expect(Object.keys(formatsByLevel).map(Number)).toEqual(
      Array.from({ length: knownLevels.max }, (_, at) => knownLevels.min + at),
    );
  });
});
