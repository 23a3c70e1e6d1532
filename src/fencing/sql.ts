import { FencedError, outOfRange, wrongType } from '../errors.ts';
import { warnOfUnknownOptions } from '../platform/ignored-input.ts';
import { checkDialect, quoteName, quoteTable, type SqlDialect } from './dialect.ts';
import { checkToken } from './token.ts';

/** A statement with placeholders, and their values in order. `text` contains no values, only quoted names. */
export interface SqlStatement {
  readonly text: string;
  readonly values: readonly unknown[];
}

/** A statement that fits the parameter types of database drivers. */
export interface DriverStatement extends SqlStatement {
  // biome-ignore lint/suspicious/noExplicitAny: each driver has its own union of values, and `unknown` fits none of them.
  readonly values: any[];
}

/** Values by column. `undefined` is rejected. `null` is allowed only in `set`. */
export type SqlColumns = Readonly<Record<string, unknown>>;

// `GuardedStatement` and `SqlDialect` cannot take these values over, because programs also read those types.
/** The dialects and the forms of a token that the calls for SQL accept. */
export interface SqlFence {
  /** The kind of database. `mysql` is also for MariaDB. */
  readonly dialect: SqlDialect | 'mysql';
  /** The fencing token of the hold, also as a `bigint` or decimal digits. */
  readonly token: number | bigint | string;
}

/** Options of all guarded statements. */
export interface GuardedStatement {
  /** The kind of database. */
  readonly dialect: SqlDialect;
  /** The name of the table, or the parts of a qualified name, such as `['public', 'account']`. */
  readonly table: string | readonly string[];
  /** The fencing token of the hold. */
  readonly token: number;
  /** The column that stores the highest token: `BIGINT NOT NULL DEFAULT 0`. Default `fence`. */
  readonly fenceColumn?: string | undefined;
}

/** Updates the rows that match `where`. */
export interface GuardedUpdate extends GuardedStatement {
  /** The new values. */
  readonly set: SqlColumns;
  /** At least one column. A row must equal all values, and none can be null. */
  readonly where: SqlColumns;
}

/** Inserts or updates one row. */
export interface GuardedUpsert extends GuardedStatement {
  /** The columns of a unique key, with their values. */
  readonly key: SqlColumns;
  /** The values of the other columns. */
  readonly set: SqlColumns;
}

/** The guard as parts for a hand-written statement. */
export interface FenceParts {
  /** Assignment for the SET clause: stores the token. */
  readonly set: string;
  /** Condition for the WHERE clause, to be combined with AND. */
  readonly where: string;
  /** Values for the placeholder in `set` and the one in `where`. */
  readonly values: readonly [number, number];
}

/**
 * Builds an `UPDATE` that changes nothing if the row has a higher token. Pass the number of changed rows to
 * {@link assertAdmitted}. With `mysql`, that must be the number of matched rows, as mysql2 reports by default.
 *
 * @example
 * ```ts
 * import { assertAdmitted, guardedUpdate } from 'holdfast/fencing';
 *
 * const token = handle.fencingToken;
 * const update = guardedUpdate({ dialect: 'postgresql', table: 'account', token, set: { cents: 90 }, where: { id: 7 } });
 * assertAdmitted(await execute(update.text, update.values), { token });
 * ```
 * @throws Synchronously: a TypeError or RangeError for invalid names or values.
 */
export function guardedUpdate(update: Omit<GuardedUpdate, 'dialect' | 'token'> & SqlFence): DriverStatement;
/** The same call with narrower types, which `Parameters` and `ReturnType` see. */
export function guardedUpdate(update: GuardedUpdate): SqlStatement;
export function guardedUpdate(update: Omit<GuardedUpdate, 'dialect' | 'token'> & SqlFence): DriverStatement {
  const { dialect, table, fenceColumn = 'fence', set, where } = update;
  const token = checkToken(update.token);
  warnOfUnknownOptions('guardedUpdate', update, [...statementKeys, 'set', 'where']);
  const writer = new Writer(dialect);
  const { name } = writer;
  const changed = [...columnsOf(set, 'set'), [fenceColumn, token] as const];
  refuseTwice(changed);
  const assignments = changed.map(([column, value]) => `${name(column)} = ${writer.place(value)}`);
  const conditions = someOf(where, 'where').map(([column, value]) => `${name(column)} = ${writer.place(value)}`);
  const guard = `COALESCE(${name(fenceColumn)}, 0) <= ${writer.place(token)}`;
  const text = `UPDATE ${quoteTable(dialect, table)} SET ${assignments.join(', ')} WHERE ${[...conditions, guard].join(' AND ')}`;
  return { text, values: writer.values };
}

/**
 * Builds an `INSERT` that updates the row if the key exists, and changes nothing if that row has a higher token. Pass
 * the number of changed rows to {@link assertAdmitted}.
 *
 * @example
 * ```ts
 * import { assertAdmitted, guardedUpsert } from 'holdfast/fencing';
 *
 * const token = handle.fencingToken;
 * const upsert = guardedUpsert({ dialect: 'sqlite', table: 'account', token, key: { id: 7 }, set: { cents: 90 } });
 * assertAdmitted(await execute(upsert.text, upsert.values), { token });
 * ```
 * @throws Synchronously: a TypeError or RangeError for invalid names or values, and a TypeError for MySQL, whose count
 * is the same for a new row and for a refused token.
 */
export function guardedUpsert(upsert: Omit<GuardedUpsert, 'token'> & Pick<SqlFence, 'token'>): DriverStatement;
/** The same call with narrower types, which `Parameters` and `ReturnType` see. */
export function guardedUpsert(upsert: GuardedUpsert): SqlStatement;
export function guardedUpsert(upsert: Omit<GuardedUpsert, 'token'> & Pick<SqlFence, 'token'>): DriverStatement {
  const { dialect, table, token, fenceColumn = 'fence', key, set } = upsert;
  if (checkDialect(dialect) === 'mysql') {
    throw wrongType(
      'guardedUpsert cannot serve MySQL, which reports the same count for a new row and for a refused token: ' +
        'use fenceTransaction, or insert the row first and use guardedUpdate',
    );
  }
  warnOfUnknownOptions('guardedUpsert', upsert, [...statementKeys, 'key', 'set']);
  const writer = new Writer(dialect);
  const { name } = writer;
  const keys = someOf(key, 'key');
  const changed = [...columnsOf(set, 'set'), [fenceColumn, checkToken(token)] as const];
  const row = [...keys, ...changed];
  refuseTwice(row);
  const places = row.map(([, value]) => writer.place(value));
  const assignments = changed.map(([column]) => `${name(column)} = excluded.${name(column)}`);
  const text = [
    `INSERT INTO ${quoteTable(dialect, table)} AS ${name('kept')} (${row.map(([column]) => name(column)).join(', ')})`,
    `VALUES (${places.join(', ')})`,
    `ON CONFLICT (${keys.map(([column]) => name(column)).join(', ')}) DO UPDATE SET ${assignments.join(', ')}`,
    `WHERE COALESCE(${name('kept')}.${name(fenceColumn)}, 0) <= excluded.${name(fenceColumn)}`,
  ].join(' ');
  return { text, values: writer.values };
}

/**
 * Returns the guard for a hand-written statement. `placeholders` are the numbers of its two placeholders in PostgreSQL.
 * SQLite and MySQL use `?`, which counts by position.
 *
 * @example
 * ```ts
 * import { fenceParts } from 'holdfast/fencing';
 *
 * const { set, where, values } = fenceParts({ dialect: 'postgresql', token: handle.fencingToken });
 * await execute(`UPDATE account SET cents = cents - 10, ${set} WHERE id = 7 AND ${where}`, values);
 * ```
 * @throws Synchronously: a TypeError or RangeError for an invalid dialect, name, token or placeholder.
 */
export function fenceParts(
  statement: SqlFence & { readonly fenceColumn?: string | undefined },
  placeholders?: readonly [number, number],
): FenceParts & { readonly values: [number, number] };
/** The same call with narrower types, which `Parameters` and `ReturnType` see. */
export function fenceParts(
  statement: Pick<GuardedStatement, 'dialect' | 'token' | 'fenceColumn'>,
  placeholders?: readonly [number, number],
): FenceParts;
export function fenceParts(
  statement: SqlFence & { readonly fenceColumn?: string | undefined },
  placeholders: readonly [number, number] = [1, 2],
): FenceParts {
  const { dialect, fenceColumn = 'fence' } = statement;
  const token = checkToken(statement.token);
  warnOfUnknownOptions('fenceParts', statement, statementKeys);
  const { name } = new Writer(dialect);
  const place = (number: number): string => {
    if (!Number.isInteger(number) || number < 1 || number > 65_535) {
      throw outOfRange(`a placeholder must be a whole number from 1 to 65535, not ${number}`);
    }
    return dialect === 'postgresql' ? `$${number}` : '?';
  };
  const [first, second] = placeholders;
  return {
    set: `${name(fenceColumn)} = ${place(first)}`,
    where: `COALESCE(${name(fenceColumn)}, 0) <= ${place(second)}`,
    values: [token, token],
  };
}

/**
 * Checks that a guarded statement has changed a row. An update also changes no row if none matches `where`. If the row
 * may be missing, check that first.
 *
 * @example
 * ```ts
 * import { assertAdmitted } from 'holdfast/fencing';
 *
 * assertAdmitted(await execute('UPDATE ...', []), { token: handle.fencingToken });
 * ```
 * @throws Synchronously: {@link FencedError} if no row was changed.
 * @throws Synchronously: a TypeError or RangeError unless `rowsChanged` is a count. Its type allows `null` and `undefined`
 * only because those of drivers do.
 */
export const assertAdmitted = (
  rowsChanged: number | bigint | null | undefined,
  { token }: { readonly token: number | bigint | string },
): void => {
  if (typeof rowsChanged !== 'number' && typeof rowsChanged !== 'bigint') {
    const given = rowsChanged === null ? 'null' : typeof rowsChanged;
    throw wrongType(`rowsChanged must be the driver's count of changed rows, as a number or bigint, not ${given}`);
  }
  const count = Number(rowsChanged);
  if (!Number.isInteger(count) || count < 0)
    throw outOfRange(`rowsChanged must be a whole number from 0, not ${count}`);
  if (count > 0) return;
  const text = `nothing was changed with token ${token}: a higher token was already stored`;
  throw new FencedError(text, { token: Number(token) });
};

const statementKeys = ['dialect', 'table', 'token', 'fenceColumn'];

class Writer {
  readonly values: unknown[] = [];
  readonly #dialect: SqlDialect | 'mysql';

  constructor(dialect: unknown) {
    this.#dialect = checkDialect(dialect);
  }

  place(value: unknown): string {
    this.values.push(value);
    return this.#dialect === 'postgresql' ? `$${this.values.length}` : '?';
  }

  readonly name = (identifier: unknown): string => quoteName(this.#dialect, identifier);
}

const columnsOf = (columns: SqlColumns, what: string): readonly (readonly [string, unknown])[] => {
  if (typeof columns !== 'object' || columns === null) throw wrongType(`${what} must be an object of columns`);
  const pairs = Object.entries(columns);
  const missing = pairs.find(([, value]) => value === undefined)?.[0];
  if (missing !== undefined) throw wrongType(`${what}: ${JSON.stringify(missing)} is undefined`);
  return pairs;
};

/**
 * Requires at least one column, because a statement without a condition would change all rows. Null is rejected,
 * because nothing equals null in SQL.
 */
const someOf = (columns: SqlColumns, what: string): readonly (readonly [string, unknown])[] => {
  const pairs = columnsOf(columns, what);
  if (pairs.length === 0) throw wrongType(`${what} must have at least one column`);
  const nothing = pairs.find(([, value]) => value === null)?.[0];
  if (nothing !== undefined) throw wrongType(`${what}: ${JSON.stringify(nothing)} is null, which equals nothing`);
  return pairs;
};

const refuseTwice = (columns: readonly (readonly [string, unknown])[]): void => {
  const names = columns.map(([column]) => column);
  const twice = names.find((column, at) => names.indexOf(column) !== at);
  if (twice !== undefined) throw wrongType(`the column ${JSON.stringify(twice)} is written twice`);
};
