import { field } from '../commands/index.ts';
import { bytesOf } from './register-rows.ts';
import type { RowForm } from './row-format/changed-rows.ts';
import { nameInKey, nameKey } from './row-format/row-keys.ts';
import { rowLetters } from './rows.ts';
import { loggedFromCells, type TimeLimit } from './time-limits.ts';

/** The result of a single flight. See `Publish`. */
export interface Result {
  readonly name: string;
  readonly value: string;
  readonly token: number;
  /** 0 if it is not kept any more. */
  keepMs: number;
  /** Undefined unless it is kept. */
  timeLimit: TimeLimit | undefined;
  /** See `ChangedRows`. */
  isPersisted: boolean;
}

/** All results, and the size of their names and values in UTF-8. */
export interface ResultRows {
  readonly byName: Map<string, Result>;
  bytes: number;
}

export const resultForm: RowForm<Result> = {
  key: ({ name }) => nameKey(rowLetters.result, name),
  value: ({ value, token, keepMs, timeLimit }) => [value, token, keepMs, ...loggedFromCells(timeLimit)],
};

/** Restores one row without its time limit, and returns its result. Throws a `FieldError` if it is invalid. */
export function restoreResult(results: ResultRows, key: string, cells: unknown): Result {
  const [value, token, keepMs] = field.tupleOf(cells, 'it', 3);
  const result: Result = {
    name: field.lockName(nameInKey(key), 'its name'),
    value: field.registerValue(value, 'its value'),
    token: field.positive(token, 'its token'),
    keepMs: field.keepMs(keepMs, 'its time'),
    timeLimit: undefined,
    isPersisted: true,
  };
  results.byName.set(result.name, result);
  results.bytes += bytesOf(result.name, result.value);
  return result;
}
