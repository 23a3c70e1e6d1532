import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { backupLines, readBackup } from '../../src/backup/index.ts';
import { factText } from '../../src/commands/index.ts';

/** It has every kind of line, and is never generated again: a backup must be readable for ever. */
const lines = readFileSync(new URL('format-1.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n');

it('a backup in format 1 is read and written back unchanged', async () => {
  const { head, facts } = await readBackup(lines);

  expect([...backupLines(head, facts.map(factText))]).toEqual(lines);
  expect(facts.map(({ kind }) => kind)).toEqual(['counters', 'policy', 'limit', 'register', 'hold', 'hold', 'hold']);
});
