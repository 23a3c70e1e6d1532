// The statements that fence a transaction. Libraries differ in how they report counts and 64-bit numbers, so every
// answer is one text that the database puts together, such as `holdfast,42,7`. The rows are a documented format, which
// examples/python/holdfast.py writes too: see docs/fence-table.md.

import { FencedError, wrongType } from '../errors.ts';
import type { SqlDialect } from './dialect.ts';

/** What to store in the table of fences. All of it but `resource` can be put into a statement as it is. */
export interface FenceRow {
  readonly resource: string;
  /** The resource's UTF-8 in hex. */
  readonly hex: string;
  readonly token: number;
  /** With quotes. */
  readonly table: string;
  /** The name, or the schema and the name, without quotes. */
  readonly tableParts: readonly string[];
}

/** Yields statements, and gets the result or the error of each. It returns only if the transaction is fenced. */
export type Steps = Generator<string, void, unknown>;

export const stepsOf: Readonly<Record<SqlDialect | 'mysql', (row: FenceRow) => Steps>> = {
  postgresql: postgresqlSteps,
  mysql: (row) => withSnapshotError(mysqlSteps(row), row),
  sqlite: sqliteSteps,
};

/** The key is a hash, so that the length and the collation of its column cannot make two resources share a row. */
function* postgresqlSteps(row: FenceRow): Steps {
  const { hex, token, table } = row;
  const bytes = `decode('${hex}', 'hex')`;
  // Only people read the name, and another encoding may lack its characters.
  const name = `CASE getdatabaseencoding() WHEN 'UTF8' THEN convert_from(${bytes}, 'UTF8') ELSE encode(${bytes}, 'escape') END`;
  const [stored, transaction] = yield* ask(
    `INSERT INTO ${table} AS kept (id, name, token, version) ` +
      `VALUES (encode(sha256(${bytes}), 'hex'), ${name}, ${token}, 1) ` +
      'ON CONFLICT (id) DO UPDATE SET token = GREATEST(kept.token, excluded.token), version = kept.version + 1 ' +
      `RETURNING ${joined('token', 'txid_current()')}`,
    2,
  );
  const [nextTransaction] = yield* ask(`SELECT ${joined('txid_current()')}`, 1);
  if (nextTransaction !== transaction) throw outsideTransaction();
  checkStored(stored, row);
}

/** MySQL has no name for a transaction that every user may read, but a savepoint lasts only within one. */
function* mysqlSteps(row: FenceRow): Steps {
  const { hex, token, table } = row;
  const id = `SHA2(X'${hex}', 256)`;
  const fromRow = `FROM ${table} WHERE id = ${id}`;
  yield 'SAVEPOINT holdfast_fence';
  // This locks the row without changing it. After a change of our own, the snapshot would show the newest version.
  yield `INSERT INTO ${table} (id, name, token, version) VALUES (${id}, ${mysqlNameOf(row)}, 0, 0) ON DUPLICATE KEY UPDATE id = id`;
  // `FOR UPDATE` reads the newest version, and a subquery without it reads the transaction's snapshot.
  const snapshotVersion = `COALESCE((SELECT version ${fromRow}), -1)`;
  const [version, versionInSnapshot, otherEngines] = yield* ask(
    `SELECT ${concatenated('version', snapshotVersion, countOfOtherEngines(row))} ${fromRow} FOR UPDATE`,
    3,
  );
  yield `UPDATE ${table} SET token = GREATEST(token, ${token}), version = version + 1 WHERE id = ${id}`;
  const readBack = `SELECT ${concatenated('token')} ${fromRow} FOR UPDATE`;
  try {
    yield 'RELEASE SAVEPOINT holdfast_fence';
  } catch (cause) {
    // Each library wraps the error's code in its own way. If the connection still works, the savepoint was missing.
    yield readBack;
    throw outsideTransaction({ cause });
  }
  const [stored] = yield* ask(readBack, 1);
  if (otherEngines !== 0n)
    throw wrongType(`the table ${table} must have ENGINE=InnoDB, or its rows do not stay locked`);
  checkStored(stored, row);
  if (versionInSnapshot !== version) throw outdatedSnapshot(row);
}

/**
 * MySQL refuses a character that the column lacks. Only people read the name, so unless the column has all of Unicode, it gets
 * percent escapes, in characters that every character set has.
 */
function mysqlNameOf({ resource, hex }: FenceRow): string {
  const escaped = resource.replace(/[^\w ./:-]+/g, (text) => hexOf(text).toUpperCase().replace(/../g, '%$&'));
  return `IF(CHARSET(name) = 'utf8mb4', _utf8mb4 X'${hex}', _utf8mb4 X'${hexOf(escaped)}')`;
}

const hexOf = (text: string): string => Buffer.from(text).toString('hex');

/** With `innodb_snapshot_isolation`, MariaDB itself refuses an outdated snapshot, at any of the statements. */
function* withSnapshotError(steps: Steps, row: FenceRow): Steps {
  try {
    yield* steps;
  } catch (cause) {
    throw causesOf(cause).some(isChangedRecord) ? outdatedSnapshot(row, { cause }) : cause;
  }
}

/** The fields in which libraries keep the error of their driver. */
const innerErrors = ['cause', 'original', 'meta', 'driverAdapterError'];

/** The error, and those that it wraps. */
function causesOf(error: unknown, depthMax = 4): readonly object[] {
  if (typeof error !== 'object' || error === null || depthMax === 0) return [];
  return [error, ...innerErrors.flatMap((field) => causesOf(Reflect.get(error, field), depthMax - 1))];
}

/** Whether the server has sent its error 1020, `ER_CHECKREAD`. Prisma has the number as text. */
const isChangedRecord = (error: object): boolean =>
  Reflect.get(error, 'errno') === 1020 || Reflect.get(error, 'originalCode') === '1020';

/** It has the code of SQL's serialization failure, which PostgreSQL reports in the same case. */
function outdatedSnapshot({ resource }: FenceRow, options?: ErrorOptions): Error {
  const text =
    `another transaction on ${JSON.stringify(resource)} has committed since this one first read or fenced, and MySQL would ` +
    'hide its changes: roll back, and run the transaction again. Take the lock before the transaction, and call ' +
    'fenceTransaction before any read';
  return Object.assign(new Error(text, options), { code: '40001' });
}

/** SQLite has no hash and no limit for keys, so the key is the name in hex. */
function* sqliteSteps(row: FenceRow): Steps {
  const { hex, token, table } = row;
  // The write comes first: after a read, SQLite would fail at once instead of waiting for another writer.
  const [stored] = yield* ask(
    `INSERT INTO ${table} (id, name, token, version) VALUES ('${hex}', CAST(X'${hex}' AS TEXT), ${token}, 1) ` +
      'ON CONFLICT (id) DO UPDATE SET token = MAX(token, excluded.token), version = version + 1 ' +
      `RETURNING ${joined('token')}`,
    1,
  );
  if (!(yield* isInTransaction())) throw outsideTransaction();
  checkStored(stored, row);
}

/**
 * SQL cannot ask SQLite whether a transaction is open, but this pragma fails within one, and has no effect outside. A flag
 * that ends with the transaction would abort the connection's running queries. A `BEGIN` would look like a transaction to
 * other callers on the same connection.
 */
function* isInTransaction(): Generator<string, boolean, unknown> {
  try {
    yield 'PRAGMA temp.synchronous = OFF';
    return false;
  } catch (error) {
    // SQLite has no code for this. Any other error proves nothing, such as a library's for a statement without rows.
    if (causesOf(error).some((cause) => String(Reflect.get(cause, 'message')).includes('inside a transaction')))
      return true;
    throw error;
  }
}

const joined = (...numbers: readonly string[]): string => `'holdfast,' || ${numbers.join(" || ',' || ")} AS fence`;

const concatenated = (...numbers: readonly string[]): string =>
  `CONCAT('holdfast,', ${numbers.join(", ',', ")}) AS fence`;

function countOfOtherEngines({ tableParts }: FenceRow): string {
  const schema = tableParts.length > 1 ? `'${tableParts[0]}'` : 'DATABASE()';
  const isTable = `table_schema = ${schema} AND table_name = '${tableParts.at(-1)}'`;
  return `(SELECT COUNT(*) FROM information_schema.tables WHERE ${isTable} AND engine <> 'InnoDB')`;
}

/** Runs a statement whose answer has `count` numbers. */
function* ask(statement: string, count: number): Generator<string, readonly bigint[], unknown> {
  const result = yield statement;
  const answer = firstCellOf(result, 4);
  const numbers = typeof answer === 'string' && /^holdfast(,-?[0-9]+)+$/.test(answer) ? answer.split(',').slice(1) : [];
  if (numbers.length === count) return numbers.map(BigInt);
  const given = Array.isArray(result) ? `an array of ${result.length}` : result === null ? 'null' : typeof result;
  throw wrongType(
    `fenceTransaction does not find its row in the result of your function (${given}): ` +
      'the function must run the statement and return its rows, as (sql) => tx.query(sql) does. Switch off options of the ' +
      'driver that rename or nest columns, or return text as bytes',
  );
}

/** A result is `{ rows }`, `[rows, fields]`, the rows or the first of them. A row is an object or an array. */
function firstCellOf(result: unknown, depthMax: number): unknown {
  if (typeof result !== 'object' || result === null || depthMax === 0) return result;
  if (Array.isArray(result)) return firstCellOf(result[0], depthMax - 1);
  return 'rows' in result ? firstCellOf(result.rows, depthMax - 1) : Reflect.get(result, 'fence');
}

function checkStored(stored: bigint | undefined, { resource, token, table }: FenceRow): void {
  if (stored === BigInt(token)) return;
  if (stored !== undefined && stored > token) {
    const text = `${JSON.stringify(resource)} refuses token ${token}: a higher one was here already`;
    throw new FencedError(text, { token, highestSeen: Number(stored) });
  }
  // Without its strict mode, MySQL silently stores the highest number that fits.
  throw wrongType(
    `the table ${table} has stored ${stored} in place of token ${token}: its column token must be a BIGINT`,
  );
}

const outsideTransaction = (options?: ErrorOptions): TypeError =>
  wrongType(
    'fenceTransaction ran outside a transaction, where it protects nothing: begin one first, and run the statements ' +
      'on its connection, not through the pool. Await each call before the next',
    options,
  );
