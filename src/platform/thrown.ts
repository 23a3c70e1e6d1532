import { inspect } from 'node:util';

/**
 * Returns the message of any thrown value. It does not use `instanceof Error`, because errors may come from another VM
 * context, for example under Jest.
 */
export const messageOf = (thrown: unknown): string => {
  const message = fieldOf(thrown, 'message');
  return typeof message === 'string' ? message : inspect(thrown);
};

/** The `code` of any thrown value, such as `ENOENT` or `TIMEOUT`; undefined unless it is a string. */
export const codeOf = (thrown: unknown): string | undefined => {
  const code = fieldOf(thrown, 'code');
  return typeof code === 'string' ? code : undefined;
};

/**
 * The errors that a thrown value stands for, the latest first. That is the value itself, unless it is a `SuppressedError`,
 * which `await using` throws if both a block and a disposal have failed.
 */
export const errorsIn = (thrown: unknown): readonly unknown[] =>
  fieldOf(thrown, 'name') === 'SuppressedError'
    ? [...errorsIn(fieldOf(thrown, 'error')), ...errorsIn(fieldOf(thrown, 'suppressed'))]
    : [thrown];

/**
 * Whether an error was caused by the abort of this signal: it is the reason of the signal, has the reason as its
 * `cause`, or is an `AbortError`. Locks that were found lost while that error left their blocks do not change this.
 */
export function isAbortOf({ aborted, reason }: AbortSignal, thrown: unknown): boolean {
  const isAbort = (error: unknown): boolean =>
    error === reason || fieldOf(error, 'name') === 'AbortError' || fieldOf(error, 'cause') === reason;
  const errors = errorsIn(thrown);
  return aborted && isAbort(errors.at(-1)) && errors.every((error) => isAbort(error) || codeOf(error) === 'LOCK_LOST');
}

/** A field of an object; undefined for anything else. */
export const fieldOf = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined;
