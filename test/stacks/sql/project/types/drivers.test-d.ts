// This only has to compile: the helpers' results fit the drivers' types, and the drivers' results fit the helpers.
import type { DatabaseSync } from 'node:sqlite';
import type Database from 'better-sqlite3';
import type { HoldfastProvider } from 'holdfast';
import { assertAdmitted, createFence, fenceParts, guardedUpdate, guardedUpsert } from 'holdfast/fencing';
import type { QueryResult, UpdateResult } from 'kysely';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import type pg from 'pg';
import type postgres from 'postgres';
import type { UpdateResult as OrmResult } from 'typeorm';

declare const token: number | bigint | string;
const update = guardedUpdate({ dialect: 'mysql', table: 'account', set: { cents: 1 }, where: { id: 7 }, token });
const upsert = guardedUpsert({ dialect: 'postgresql', table: 'account', set: { cents: 1 }, key: { id: 7 }, token });
const parts = fenceParts({ dialect: 'postgresql', token });

export async function servers(client: pg.Client, sql: postgres.Sql, connection: Connection) {
  assertAdmitted((await client.query(upsert)).rowCount, { token });
  await client.query(upsert.text, upsert.values);
  await client.query(parts.set, parts.values);
  assertAdmitted((await sql.unsafe(upsert.text, upsert.values)).count, { token });
  assertAdmitted((await connection.execute<ResultSetHeader>(update.text, update.values))[0].affectedRows, { token });
}

export function sqlite(builtIn: DatabaseSync, better: Database.Database) {
  assertAdmitted(builtIn.prepare(update.text).run(...update.values).changes, { token });
  assertAdmitted(better.prepare(update.text).run(update.values).changes, { token });
}

export function counts(built: UpdateResult, raw: QueryResult<unknown>, orm: OrmResult) {
  for (const count of [built.numUpdatedRows, raw.numAffectedRows, orm.affected]) assertAdmitted(count, { token });
}

export async function tokens(locks: HoldfastProvider, seen: Map<string, bigint>) {
  await locks.verify({ name: 'account/7', token });
  createFence({ seen }).admit('account/7', token);
}
