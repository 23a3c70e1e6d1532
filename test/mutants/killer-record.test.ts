import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryDirectory } from '../support/directory.ts';
import { KillerRecord } from './killer-record.ts';

it('the record of killers saves each change at once, in sorted lines', () => {
  using directory = temporaryDirectory();
  const file = join(directory.path, 'killers.jsonl');
  writeFileSync(file, '["b","b.test.ts","second"]\n');
  const record = new KillerRecord(file);

  record.set('a', { path: 'a.test.ts', name: 'first' });
  expect(readFileSync(file, 'utf8')).toBe('["a","a.test.ts","first"]\n["b","b.test.ts","second"]\n');

  record.delete('b');
  expect([...new KillerRecord(file).killers]).toEqual([['a', { path: 'a.test.ts', name: 'first' }]]);
});
