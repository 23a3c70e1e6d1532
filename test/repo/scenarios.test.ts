import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { document, rowsOf, textAt } from '../docs/markdown.ts';
import { gapsIn, marksInTitles } from './scenarios.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

const marksOf = (rows: readonly (readonly string[])[]): readonly string[] =>
  rows.flatMap(([first = '']) => (/^S\d{2,3}$/.test(first) ? [first] : []));

const sources = readdirSync(`${root}test`, { withFileTypes: true, recursive: true })
  .filter((entry) => entry.isFile() && entry.name.endsWith('.ts'))
  .map((entry) => `${entry.parentPath}/${entry.name}`.slice(root.length))
  // What is planted here is no test of a scenario.
  .filter((path) => !path.startsWith('test/repo/'))
  .map((path) => ({ path, text: textAt(path) }));

const rows = rowsOf(document('test/scenarios.md'));
const scenarios = marksOf(rows);
const exempt = new Set(marksOf(rows.filter((row) => row.at(-1)?.startsWith('does not apply: '))));
const tested = new Set(sources.flatMap((source) => [...marksInTitles(source)]));

describe('every scenario of test/scenarios.md', () => {
  it('is covered by a test, or its row says why it does not apply', () => {
    expect(scenarios.length).toBeGreaterThan(95);
    expect(gapsIn({ scenarios, tested, exempt })).toEqual([]);
  });
});

describe('a planted gap is reported', () => {
  const sound = { scenarios: ['S01', 'S02'], tested: new Set(['S01']), exempt: new Set(['S02']) };

  it.each([
    ['a scenario without test and row', { exempt: new Set<string>() }, 'S02 has neither a test nor a row'],
    [
      'a row for what has a test',
      { tested: new Set(['S01', 'S02']) },
      'S02 has a test and a row that says why it has none',
    ],
    [
      'a test of what is listed nowhere',
      { tested: new Set(['S01', 'S99']) },
      'S99 is no scenario that test/scenarios.md lists',
    ],
    [
      'a row for what is listed nowhere',
      { exempt: new Set(['S02', 'S77']) },
      'S77 is no scenario that test/scenarios.md lists',
    ],
  ])('%s', (_what, gap, message) => {
    expect(gapsIn(sound)).toEqual([]);
    expect(gapsIn({ ...sound, ...gap })).toEqual([message]);
  });

  it('because a mark counts only in titles, however the test is declared', () => {
    const text = [
      "it('one (S01)', () => {});",
      "test.each([['S05']])('two (S02, S03)', () => {});",
      "describe.skipIf(true)('three (S04)', () => {});",
      "expect('four (S06)').toBe('S07'); // S08",
      "it(nameOf('S09'), () => {});",
    ].join('\n');

    expect([...marksInTitles({ path: 'test/planted.test.ts', text })]).toEqual(['S01', 'S02', 'S03', 'S04']);
  });
});
