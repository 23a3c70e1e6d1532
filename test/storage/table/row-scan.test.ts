import { expect, it, onTestFinished } from 'vitest';
import { rowKey, rowsBegin, rowsEnd } from '../../../storage/format/keys.ts';
import { defaultDatabaseOptions, openDatabase, scanTextKeys } from '../../../storage/leveldb/database.ts';
import { temporaryDirectory } from '../../support/directory.ts';

it.each([
  ['text in any script', Buffer.from('11500 größe 🔒\0')],
  ['the replacement character', Buffer.from('11500\ufffd')],
  ['bytes in the first batch', Buffer.of(0, 0xff)],
  ['bytes right after a batch', Buffer.from('10999\0\xff', 'latin1')],
  ['half of a surrogate pair at the end', Buffer.of(0xed, 0xa0, 0x80)],
])('a scan returns each key once and unchanged, also with %s', async (_name, other) => {
  const path = temporaryDirectory({ removedBy: onTestFinished }).path;
  await using database = await openDatabase(path, { ...defaultDatabaseOptions, create: true });
  const keys = [other, ...Array.from({ length: 2_100 }, (_, at) => Buffer.from(`${10_000 + at}`))].map(rowKey);
  await database.batch(keys.map((key) => ({ type: 'put', key, value: key })));

  const found: string[] = [];
  for await (const batch of scanTextKeys(database, { gte: rowsBegin, lt: rowsEnd })) {
    found.push(...batch.map((entry) => Buffer.concat(entry).toString('hex')));
  }

  expect(found).toEqual(keys.sort(Buffer.compare).map((key) => key.toString('hex').repeat(2)));
});
