import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { document, rowsOf, textAt } from '../docs/markdown.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

const sources = ['raft', 'storage', 'src', 'test', 'bench', 'examples']
  .flatMap((folder) =>
    readdirSync(`${root}${folder}`, { withFileTypes: true, recursive: true })
      .filter((entry) => entry.isFile() && /\.m?ts$/.test(entry.name))
      .map((entry) => `${entry.parentPath}/${entry.name}`.slice(root.length)),
  )
  .filter((path) => path !== 'test/repo/marks.test.ts' && !path.includes('/node_modules/'));

/** A mark of a scenario has at least two digits and a bracket or a blank around it; `S3` may be a name. */
const marksIn = (text: string): readonly string[] => [
  ...[...text.matchAll(/(?<=[\s(])(S\d{2,3}|I\d{1,2})(?=[\s),.:;-]|$)/gm)].map((match) => match[1] ?? ''),
];

const rows = rowsOf(document('test/scenarios.md'));
const explained = new Set(rows.map(([mark]) => mark));

describe('a mark in a comment', () => {
  it('is explained', () => {
    const unexplained = sources.flatMap((path) =>
      marksIn(textAt(path)).flatMap((mark) => (explained.has(mark) ? [] : [`${path}: ${mark}`])),
    );

    expect(sources.length).toBeGreaterThan(100);
    expect(unexplained).toEqual([]);
  });

  it('is detected where it occurs', () => {
    expect(marksIn('// As in S34, and (I3, I21).')).toEqual(['S34', 'I3', 'I21']);
  });
});
