import { DatabaseSync } from 'node:sqlite';
import { it } from 'vitest';
import { fenceTransaction } from '../../src/fencing/index.ts';
import { expectStoredFences } from './fences.ts';

// `test/stacks/sql` does the same in PostgreSQL, MySQL and MariaDB.
it('the fences that release 0.9.0 stored in SQLite refuse lower tokens', async () => {
  using database = new DatabaseSync(':memory:');
  const query = (sql: string): unknown => database.prepare(sql).all();
  query(
    'CREATE TABLE holdfast_fences (id CHAR(64) PRIMARY KEY, name TEXT NOT NULL, token BIGINT NOT NULL, version BIGINT NOT NULL)',
  );
  query('BEGIN');

  await expectStoredFences('sqlite', query, async (resource, token) =>
    fenceTransaction(query, { dialect: 'sqlite', resource, token }),
  );
});
