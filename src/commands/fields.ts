import {
  delayMsMax,
  holdMsMin,
  keepMsMax,
  labelBytesMax,
  permitsMax,
  raisedTokenMax,
  ttlMsMax,
  ttlMsMin,
  validateActor,
  validateMetadata,
  validateName,
  validateOwner,
  validateReason,
  validateText,
  validateValue,
} from './limits.ts';
import { nodeIdPattern } from './node-id.ts';

/** Reads and validates one value of a tuple. It throws only `FieldError`. */
export type Field<T> = (value: unknown, what: string) => T;

/** Says which value was expected and which was found. Callers convert it to `Malformed` or a `MalformedRowError`. */
export class FieldError extends Error {
  override readonly name: string = 'FieldError';
}

export const nonNegative: Field<number> = (value, what) => integer(value, what, 0);

export const positive: Field<number> = (value, what) => integer(value, what, 1);

/** A safe integer from `min` to `max`. */
export const between =
  (min: number, max: number): Field<number> =>
  (value, what) => {
    const read = integer(value, what, min);
    if (read > max) throw new FieldError(`${what} is ${read}, expected at most ${max}`);
    return read;
  };

export const ttlMs: Field<number> = between(ttlMsMin, ttlMsMax);

/** A value to which the counter of tokens can be raised. */
export const raisedToken: Field<number> = between(1, raisedTokenMax);

/** The maximum duration of a hold. */
export const holdMs: Field<number> = (value, what) => integer(value, what, holdMsMin);

/** The duration of a lock delay. */
export const delayMs: Field<number> = between(1, delayMsMax);

/** The time for which a result is kept. */
export const keepMs: Field<number> = between(0, keepMsMax);

/** A number of permits, or the limit of a semaphore. */
export const permits: Field<number> = between(1, permitsMax);

export const flag: Field<boolean> = (value, what) => {
  if (typeof value !== 'boolean') throw new FieldError(`${what} is ${shown(value)}, expected a boolean`);
  return value;
};

export const oneOf =
  <const T extends string | boolean>(...known: readonly T[]): Field<T> =>
  (value, what) => {
    if (known.includes(value as T)) return value as T;
    throw new FieldError(`${what} is ${shown(value)}, expected ${known.map(shown).join(' or ')}`);
  };

export const orNull =
  <T>(read: Field<T>): Field<T | null> =>
  (value, what) =>
    value === null ? null : read(value, what);

/** A string that `validate` accepts. That returns what is wrong with a value, as words that follow "it is". */
const validated =
  (validate: (value: unknown) => string | undefined): Field<string> =>
  (value, what) => {
    const fault = validate(value);
    if (typeof value !== 'string' || fault !== undefined) throw new FieldError(`${what} is ${fault}`);
    return value;
  };

export const lockName: Field<string> = validated(validateName);

export const owner: Field<string> = validated(validateOwner);

export const metadata: Field<string> = validated(validateMetadata);

export const registerValue: Field<string> = validated(validateValue);

export const actor: Field<string> = validated(validateActor);

export const reason: Field<string> = validated(validateReason);

export const label: Field<string> = (value, what) => {
  if (typeof value !== 'string') throw new FieldError(`${what} is ${shown(value)}, expected a string`);
  const reason = validateText(value, labelBytesMax);
  if (reason !== undefined) throw new FieldError(`${what} is ${reason}`);
  return value;
};

/** 128 bits. Most of them are secrets, so the error does not show the value. */
export const nonce: Field<string> = (value, what) => {
  if (typeof value === 'string' && /^[0-9a-f]{32}$/.test(value)) return value;
  throw new FieldError(`${what} is not valid, expected 32 hex digits`);
};

export const boot: Field<string> = (value, what) => matching(value, what, /^[0-9a-f]{1,64}$/, '1 to 64 hex digits');

export const nodeId: Field<string> = (value, what) =>
  matching(value, what, nodeIdPattern, '1 to 64 of A-Z a-z 0-9 . _ -');

/** A tuple of exactly `length` values. */
export const tupleOf = (value: unknown, what: string, length: number): readonly unknown[] => {
  const read = tuple(value, what);
  if (read.length !== length) throw new FieldError(`${what} has ${read.length} values, expected ${length}`);
  return read;
};

export const tuple: Field<readonly unknown[]> = (value, what) => {
  if (!Array.isArray(value)) throw new FieldError(`${what} is ${shown(value)}, expected a tuple`);
  return value;
};

export const areSameCells = (some: readonly unknown[], others: readonly unknown[]): boolean =>
  some.length === others.length && some.every((cell, at) => cell === others[at]);

/** Formats a value for an error message. The result has a limited length, and no code of the value is called. */
export function shown(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return value.length > 40 ? `a string of ${value.length} characters` : JSON.stringify(value);
    case 'number':
    case 'boolean':
    case 'undefined':
    case 'bigint':
      return String(value);
    default:
      return value === null ? 'null' : `a value of type ${Array.isArray(value) ? 'array' : typeof value}`;
  }
}

function integer(value: unknown, what: string, min: number): number {
  // -0 is refused because an encoder distinguishes it from 0, so two tables could differ.
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < min || Object.is(value, -0)) {
    throw new FieldError(`${what} is ${shown(value)}, expected a safe integer from ${min}`);
  }
  return value;
}

function matching(value: unknown, what: string, pattern: RegExp, expected: string): string {
  if (typeof value !== 'string' || !pattern.test(value)) {
    throw new FieldError(`${what} is ${shown(value)}, expected ${expected}`);
  }
  return value;
}

export type RowCell = string | number | boolean | null;
