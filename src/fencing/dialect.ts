import { outOfRange, wrongType } from '../errors.ts';

/**
 * Determines placeholders and quotes. SQLite must be 3.24 or later. The calls that serve MySQL and MariaDB also accept
 * `'mysql'`.
 */
export type SqlDialect = 'postgresql' | 'sqlite';

/** Returns the dialect, or throws a TypeError. */
export function checkDialect(dialect: unknown): SqlDialect | 'mysql' {
  if (dialect === 'postgresql' || dialect === 'sqlite' || dialect === 'mysql') return dialect;
  throw wrongType(
    `dialect must be "postgresql", "sqlite" or "mysql" (also for MariaDB), not ${JSON.stringify(dialect)}`,
  );
}

/** Quotes an identifier. SQLite uses backticks, because it treats an unknown name in double quotes as a string literal. */
export function quoteName(dialect: SqlDialect | 'mysql', identifier: unknown): string {
  if (typeof identifier !== 'string') throw wrongType(`a name must be a string, not ${typeof identifier}`);
  const bytes = Buffer.byteLength(identifier);
  if (bytes < 1 || bytes > nameBytesMax) {
    throw outOfRange(`a name must have 1 to ${nameBytesMax} bytes, not ${bytes}: ${JSON.stringify(identifier)}`);
  }
  if (/\0|\p{Surrogate}/u.test(identifier)) {
    throw wrongType(`a name must be well-formed text without NUL: ${JSON.stringify(identifier)}`);
  }
  if (dialect === 'mysql' && identifier.includes('?')) {
    throw wrongType(`a name must not have a "?", where drivers of MySQL insert a value: ${JSON.stringify(identifier)}`);
  }
  const quote = dialect === 'postgresql' ? '"' : '`';
  return quote + identifier.replaceAll(quote, quote + quote) + quote;
}

/** Quotes the name of a table, or the parts of a qualified name. */
export function quoteTable(dialect: SqlDialect | 'mysql', table: unknown): string {
  const parts: readonly unknown[] = Array.isArray(table) ? table : [table];
  if (parts.length === 0) throw wrongType('table must have a name');
  return parts.map((part) => quoteName(dialect, part)).join('.');
}

/** PostgreSQL silently truncates longer names, so that two different names could become the same. */
const nameBytesMax = 63;
