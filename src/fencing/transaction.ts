import { outOfRange, wrongType } from '../errors.ts';
import { warnOfUnknownOptions } from '../platform/ignored-input.ts';
import { checkDialect, quoteTable } from './dialect.ts';
import type { SqlFence } from './sql.ts';
import { checkToken } from './token.ts';
import { type FenceRow, type Steps, stepsOf } from './transaction-steps.ts';

/** Options of {@link fenceTransaction}. */
export interface TransactionFence extends SqlFence {
  /** What the lock protects, normally the name of the lock: 1 to 4,096 bytes of text, which are compared exactly. */
  readonly resource: string;
  /**
   * The table of fences, or its schema and name, of ASCII letters, digits, `_` and `-`. Default `holdfast_fences`. Its
   * columns are `id CHAR(64) PRIMARY KEY, name TEXT NOT NULL, token BIGINT NOT NULL, version BIGINT NOT NULL`.
   */
  readonly table?: string | readonly string[] | undefined;
}

/**
 * Fences a whole transaction. It raises the token in the resource's row of the table of fences, and the database keeps
 * that row locked until the transaction ends. So no holder with a lower token commits after this transaction has begun
 * to read. Call it in the outermost transaction, before the first read, and roll back if it fails.
 *
 * `query` must run one statement on the transaction's connection, and return the library's result or its rows. The
 * statements have no placeholders. SQLite must be 3.35 or later.
 *
 * @example
 * ```ts
 * import { fenceTransaction } from 'holdfast/fencing';
 *
 * await execute('BEGIN', []);
 * const fence = { dialect: 'postgresql', resource: handle.name, token: handle.fencingToken } as const;
 * await fenceTransaction((sql) => execute(sql, []), fence);
 * ```
 * @throws Synchronously: a TypeError or RangeError for invalid arguments.
 * @throws Rejects with {@link FencedError} if a higher token was committed, and with the errors of `query`.
 * @throws Rejects with a TypeError if it notices that it would protect nothing: outside a transaction, through a pool,
 * with a wrong table, or for a result that it does not understand.
 * @throws Rejects with the code `40001` if the transaction's snapshot lacks the commit of an earlier holder. Run it again.
 */
export function fenceTransaction(query: (sql: string) => PromiseLike<unknown>, fence: TransactionFence): Promise<void>;
/** With a synchronous driver of SQLite, the call is synchronous too, and throws instead of rejecting. */
export function fenceTransaction(query: (sql: string) => unknown, fence: TransactionFence): void;
export function fenceTransaction(query: (sql: string) => unknown, fence: TransactionFence): Promise<void> | void {
  if (typeof query !== 'function') {
    throw wrongType(
      `fenceTransaction needs a function that runs a statement, such as (sql) => tx.query(sql), not ${typeof query}`,
    );
  }
  if (typeof fence !== 'object' || fence === null)
    throw wrongType('fenceTransaction needs { dialect, resource, token }');
  warnOfUnknownOptions('fenceTransaction', fence, ['dialect', 'resource', 'token', 'table']);
  const dialect = checkDialect(fence.dialect);
  const { resource, table = 'holdfast_fences' } = fence;
  const row: FenceRow = {
    resource,
    hex: hexOf(resource),
    token: checkToken(fence.token),
    table: quoteTable(dialect, table),
    tableParts: checkPlainParts([table].flat()),
  };
  const steps = stepsOf[dialect](row);
  return runSteps(steps, steps.next(), query);
}

const resourceBytesMax = 4_096;

/** In hex, no character of a name can be taken for SQL or for a placeholder, whatever the library and its settings. */
function hexOf(resource: unknown): string {
  if (typeof resource !== 'string')
    throw wrongType(`resource must be a string, such as handle.name, not ${typeof resource}`);
  const bytes = Buffer.from(resource);
  if (bytes.length < 1 || bytes.length > resourceBytesMax) {
    throw outOfRange(`resource must have 1 to ${resourceBytesMax} bytes, not ${bytes.length}`);
  }
  if (/\0|\p{Surrogate}/u.test(resource)) {
    throw wrongType(`resource must be well-formed text without NUL: ${JSON.stringify(resource)}`);
  }
  return bytes.toString('hex');
}

/** Libraries replace `?`, `$1` and `:name` even between quotes. */
function checkPlainParts(parts: readonly string[]): readonly string[] {
  if (parts.length <= 2 && parts.every((part) => /^[\w-]+$/.test(part))) return parts;
  throw wrongType(
    `table must be a name or [schema, name], of ASCII letters, digits, "_" and "-", not ${JSON.stringify(parts)}`,
  );
}

/** Stays synchronous for as long as `query` does, because a synchronous transaction cannot wait for a promise. */
function runSteps(
  steps: Steps,
  step: IteratorResult<string, void>,
  query: (sql: string) => unknown,
): Promise<void> | void {
  if (step.done === true) return;
  const proceed = (result: unknown): Promise<void> | void => runSteps(steps, steps.next(result), query);
  const fail = (error: unknown): Promise<void> | void => runSteps(steps, steps.throw(error), query);
  let result: unknown;
  try {
    result = query(step.value);
  } catch (error) {
    return fail(error);
  }
  return isThenable(result) ? Promise.resolve(result).then(proceed, fail) : proceed(result);
}

const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function';
