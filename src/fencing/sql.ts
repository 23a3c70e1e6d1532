import { FencedError, outOfRange, wrongType } from '../errors.ts';
import { warnOfUnknownOptions } from '../platform/ignored-input.ts';
import { checkToken } from './token.ts';

/** Determines placeholders and quotes. SQLite must be 3.24 or later. */
export type SqlDialect = 'postgresql' | 'sqlite';

/** A statement with placeholders, and their values in order. `text` contains no values, only quoted names. */
export interface SqlStatement {
  readonly text: string;
  readonly values: readonly unknown[];
}

/** Values by column. `undefined` is rejected. `null` is allowed only in `set`. */
export type SqlColumns = Readonly<Record<string, unknown>>;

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
 * {@link assertAdmitted}.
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
export const guardedUpdate = (update: GuardedUpdate): SqlStatement => {
  const { dialect, table, token, fenceColumn = 'fence', set, where } = update;
  warnOfUnknownOptions('guardedUpdate', update, [...statementKeys, 'set', 'where']);
  const writer = new Writer(dialect);
  const { name } = writer;
  const changed = [...columnsOf(set, 'set'), [fenceColumn, checkToken(token)] as const];
  refuseTwice(changed);
  const assignments = changed.map(([column, value]) => `${name(column)} = ${writer.place(value)}`);
  const conditions = someOf(where, 'where').map(([column, value]) => `${name(column)} = ${writer.place(value)}`);
  const guard = `COALESCE(${name(fenceColumn)}, 0) <= ${writer.place(token)}`;
  const text = `UPDATE ${writer.table(table)} SET ${assignments.join(', ')} WHERE ${[...conditions, guard].join(' AND ')}`;
  return { text, values: writer.values };
};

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
 * @throws Synchronously: a TypeError or RangeError for invalid names or values.
 */
export const guardedUpsert = (upsert: GuardedUpsert): SqlStatement => {
  const { dialect, table, token, fenceColumn = 'fence', key, set } = upsert;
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
    `INSERT INTO ${writer.table(table)} AS ${name('kept')} (${row.map(([column]) => name(column)).join(', ')})`,
    `VALUES (${places.join(', ')})`,
    `ON CONFLICT (${keys.map(([column]) => name(column)).join(', ')}) DO UPDATE SET ${assignments.join(', ')}`,
    `WHERE COALESCE(${name('kept')}.${name(fenceColumn)}, 0) <= excluded.${name(fenceColumn)}`,
  ].join(' ');
  return { text, values: writer.values };
};

/**
 * Returns the guard for a hand-written statement. `placeholders` are the numbers of its two placeholders in PostgreSQL.
 * SQLite uses `?`, which counts by position.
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
export const fenceParts = (
  statement: Pick<GuardedStatement, 'dialect' | 'token' | 'fenceColumn'>,
  placeholders: readonly [number, number] = [1, 2],
): FenceParts => {
  const { dialect, token, fenceColumn = 'fence' } = statement;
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
    values: [checkToken(token), token],
  };
};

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
 * @throws Synchronously: {@link FencedError} if no row was changed, and a TypeError if `rowsChanged` is not a number.
 */
export const assertAdmitted = (rowsChanged: number, { token }: { readonly token: number }): void => {
  if (typeof rowsChanged !== 'number') throw wrongType(`rowsChanged must be a number, not ${typeof rowsChanged}`);
  if (rowsChanged > 0) return;
  throw new FencedError(`nothing was changed with token ${token}: a higher token was already stored`, { token });
};

const statementKeys = ['dialect', 'table', 'token', 'fenceColumn'];

/** PostgreSQL silently truncates longer names, so that two different names could become the same. */
const nameBytesMax = 63;

class Writer {
  readonly values: unknown[] = [];
  readonly #dialect: SqlDialect;

  constructor(dialect: SqlDialect) {
    if (dialect !== 'postgresql' && dialect !== 'sqlite') {
      throw wrongType(`dialect must be "postgresql" or "sqlite", not ${JSON.stringify(dialect)}`);
    }
    this.#dialect = dialect;
  }

  place(value: unknown): string {
    this.values.push(value);
    return this.#dialect === 'postgresql' ? `$${this.values.length}` : '?';
  }

  /**
   * Quotes an identifier. SQLite uses backticks, because it treats an unknown name in double quotes as a string
   * literal.
   */
  readonly name = (identifier: unknown): string => {
    if (typeof identifier !== 'string') throw wrongType(`a name must be a string, not ${typeof identifier}`);
    const bytes = Buffer.byteLength(identifier);
    if (bytes < 1 || bytes > nameBytesMax) {
      throw outOfRange(`a name must have 1 to ${nameBytesMax} bytes, not ${bytes}: ${JSON.stringify(identifier)}`);
    }
    if (/\0|\p{Surrogate}/u.test(identifier)) {
      throw wrongType(`a name must be well-formed text without NUL: ${JSON.stringify(identifier)}`);
    }
    const quote = this.#dialect === 'postgresql' ? '"' : '`';
    return quote + identifier.replaceAll(quote, quote + quote) + quote;
  };

  table(table: unknown): string {
    const parts: readonly unknown[] = Array.isArray(table) ? table : [table];
    if (parts.length === 0) throw wrongType('table must have a name');
    return parts.map((part) => this.name(part)).join('.');
  }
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
