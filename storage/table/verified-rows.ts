import { rowsBegin, rowsEnd } from '../format/keys.ts';
import { type DirectoryTag, envelopeCrc, unwrapRecord } from '../format/record.ts';
import { type Database, scanTextKeys } from '../leveldb/database.ts';
import type { Row, RowConsumer } from '../store.ts';

/** The number of rows and the sum of their checksums. The header of a table has the same. */
export interface RowTally {
  readonly rowCount: number;
  readonly rowSum: number;
}

export const plus = (sum: number, crc: number): number => (sum + crc) % 2 ** 32;

/** Passes all rows of a table to `take`. Throws `CORRUPT_STORAGE` at the first one that fails its checksum. */
export async function readVerifiedRows(database: Database, tag: DirectoryTag, take: RowConsumer): Promise<RowTally> {
  let rowCount = 0;
  let rowSum = 0;
  for await (const batch of scanTextKeys(database, { gte: rowsBegin, lt: rowsEnd })) {
    const rows = batch.map(([key, record]): Row => {
      const value = unwrapRecord(key, tag, record);
      rowSum = plus(rowSum, envelopeCrc(record));
      return { key: key.subarray(1), value };
    });
    rowCount += rows.length;
    take(rows);
  }
  return { rowCount, rowSum };
}
