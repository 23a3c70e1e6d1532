import { inspect } from 'node:util';

/**
 * Returns the message of any thrown value. It does not use `instanceof Error`, because errors may come from another VM
 * context, for example under Jest.
 */
export const messageOf = (thrown: unknown): string => {
  const message = propertyOf(thrown, 'message');
  return typeof message === 'string' ? message : inspect(thrown);
};

/** The `code` of any thrown value, such as `ENOENT` or `TIMEOUT`; undefined unless it is a string. */
export const codeOf = (thrown: unknown): string | undefined => {
  const code = propertyOf(thrown, 'code');
  return typeof code === 'string' ? code : undefined;
};

/**
 * Whether an error was caused by the abort of this signal: it is the reason of the signal, has the reason as its
 * `cause`, or is an `AbortError`.
 */
export const isAbortOf = ({ aborted, reason }: AbortSignal, thrown: unknown): boolean =>
  aborted &&
  (thrown === reason || propertyOf(thrown, 'name') === 'AbortError' || propertyOf(thrown, 'cause') === reason);

const propertyOf = (thrown: unknown, name: string): unknown =>
  typeof thrown === 'object' && thrown !== null ? Reflect.get(thrown, name) : undefined;
