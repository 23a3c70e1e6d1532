// The rows that the release stores in the table of fences: in SQLite, and in the PostgreSQL server that PGHOST names.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import pg from 'pg';
import { exportsOf } from './modules.mjs';
import { root, target } from './release.mjs';

const { fenceTransaction } = await exportsOf(join(root, 'dist'), ['src/fencing/index']);
const resources = ['order/7', 'Order/7 ', '\u00e4', 'a\u0308', '\ufefforder/7', '\u{1f512}'];

async function rowsIn(dialect, query) {
  await query('BEGIN');
  await query('CREATE TABLE holdfast_fences (id CHAR(64) PRIMARY KEY, name TEXT NOT NULL, token BIGINT NOT NULL, version BIGINT NOT NULL)');
  for (const [at, resource] of resources.entries()) await fenceTransaction(query, { dialect, resource, token: 2 ** 40 + at });
  const rows = await query('SELECT id, name, token, version FROM holdfast_fences ORDER BY token');
  await query('ROLLBACK');
  return rows.map((row) => ({ ...row, token: Number(row.token), version: Number(row.version) }));
}

const sqlite = new DatabaseSync(':memory:');
const postgresql = new pg.Client();
await postgresql.connect();
const rows = {
  sqlite: await rowsIn('sqlite', (sql) => sqlite.prepare(sql).all()),
  postgresql: await rowsIn('postgresql', async (sql) => (await postgresql.query(sql)).rows),
};
await postgresql.end();
writeFileSync(join(target, 'fences.json'), `${JSON.stringify(rows, null, 1)}\n`);
