import { DatabaseSync, type SQLInputValue } from 'node:sqlite';
import type { Server } from '../../support/servers.ts';
import { blockNamed, load } from './installed.ts';

/** One connection of node-postgres or mysql2. */
export interface Connection extends AsyncDisposable {
  readonly dialect: 'postgresql' | 'mysql';
  /** Resolves to the library's own result. */
  query(sql: string, values?: unknown[]): Promise<unknown>;
  rows(sql: string, values?: unknown[]): Promise<readonly Readonly<Record<string, unknown>>[]>;
}

/** A connection to a server, or to a file of SQLite. */
export type AnyConnection = Omit<Connection, 'dialect'> & { readonly dialect: Connection['dialect'] | 'sqlite' };

export function sqliteAt(path: string): AnyConnection {
  const db = new DatabaseSync(path);
  const rows = async (sql: string, values: unknown[] = []) => db.prepare(sql).all(...(values as SQLInputValue[]));
  return { dialect: 'sqlite', query: rows, rows, [Symbol.asyncDispose]: async () => db.close() };
}

export async function connectTo({ url }: Server): Promise<Connection> {
  const dialect = url.startsWith('mysql') ? 'mysql' : 'postgresql';
  const client =
    dialect === 'mysql' ? await load('mysql2/promise').createConnection(url) : new (load('pg').Client)(url);
  if (dialect === 'postgresql') await client.connect();
  return {
    dialect,
    query: (sql, values) => client.query(sql, values),
    rows: async (sql, values) => {
      const result = await client.query(sql, values);
      return dialect === 'mysql' ? result[0] : result.rows;
    },
    [Symbol.asyncDispose]: () => client.end(),
  };
}

/** Creates the tables as the manual has them. */
export async function createTables(server: Server): Promise<void> {
  await using connection = await connectTo(server);
  const fences = connection.dialect === 'mysql' ? 'fences in MySQL' : 'fences';
  for (const table of [fences, 'accounts']) await connection.query(blockNamed(`table of ${table}`));
}
