import { fenceTransaction } from 'holdfast/fencing';
import mysql from 'mysql2/promise';
import pg from 'pg';

/** Resolves when no transaction has the row of this fence any more. It changes nothing. */
export async function untilUnlocked(url, fence) {
  const client = fence.dialect === 'mysql' ? await mysql.createConnection(url) : new pg.Client(url);
  await client.connect();
  await client.query('BEGIN');
  await fenceTransaction((sql) => client.query(sql), fence);
  await client.query('ROLLBACK');
  await client.end();
}
