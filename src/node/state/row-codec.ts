import { createHash } from 'node:crypto';
import { Packr, RESET_BUFFER_MODE } from 'msgpackr';
import type { Row, RowChange } from '../../../storage/index.ts';
import { readMsgpack } from '../../platform/index.ts';
import { MalformedRowError, type RowTuple, type Table } from '../../table/index.ts';

const packr = new Packr({ useRecords: false, variableMapSize: true });

/** Encodes a row of the table for the store. */
export function rowChangeOf(row: RowTuple): RowChange {
  const value = row.value === undefined ? undefined : Buffer.from(packr.pack(row.value, RESET_BUFFER_MODE));
  return { key: Buffer.from(row.key, 'utf8'), value };
}

/** Decodes a stored row, or throws a `MalformedRowError`. The table validates its contents. */
export function rowTupleOf(row: Row): { readonly key: string; readonly value: unknown } {
  const key = asBuffer(row.key).toString();
  try {
    return { key, value: readMsgpack(row.value) };
  } catch {
    throw new MalformedRowError(key, 'its value is not valid MessagePack');
  }
}

const asBuffer = (bytes: Uint8Array): Buffer =>
  bytes instanceof Buffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/**
 * A digest of the table: the SHA-256 over all rows in key order, in hex. Two nodes with equal tables have equal
 * digests.
 */
export function digestOf(table: Table): string {
  const hash = createHash('sha256');
  for (const row of table.canonicalRows()) hash.update(packr.pack([row.key, row.value]));
  return hash.digest('hex');
}
