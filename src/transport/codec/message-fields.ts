/** Validates the fields of messages between processes. Their errors do not show a text that came, which may be a secret. */

import { types } from 'node:util';
import { type Codec, nested, repeated } from '../../commands/codec.ts';
import { FieldError, type field } from '../../commands/index.ts';
import type { Value } from '../transport.ts';

/** Long texts such as JSON can fill a whole message. */
const textCharsMax = 4 * 1024 * 1024;

/** Calls `read` and converts a `FieldError` to `bad`. Other errors are bugs and are thrown again. */
export function reading<T>(read: () => T): Decoded<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    if (error instanceof FieldError) return { ok: false, bad: error.message };
    throw error;
  }
}

/** Refuses the current message. */
export function refuse(why: string): never {
  throw new FieldError(why);
}

/** A safe integer, 0 or greater. */
export const count: field.Field<number> = (value, what) =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
    ? value
    : refuseValue(what, 'an integer from 0 to 2^53 - 1', value);

export const finite: field.Field<number> = (value, what) =>
  typeof value === 'number' && Number.isFinite(value) ? value : refuseValue(what, 'a number', value);

export const flag: field.Field<boolean> = (value, what) =>
  typeof value === 'boolean' ? value : refuseValue(what, 'a boolean', value);

/** A string of at most `charsMax` UTF-16 code units. */
export const text =
  (charsMax: number = textCharsMax, charsMin = 0): field.Field<string> =>
  (value, what) =>
    typeof value === 'string' && value.length >= charsMin && value.length <= charsMax
      ? value
      : refuseValue(what, `a string of ${charsMin} to ${charsMax} characters`, value);

/** A name, a label or a reason. The receiver checks the exact limit. */
export const shortText: field.Field<string> = text(600);

export const oneOf =
  <const T extends string>(known: readonly T[]): field.Field<T> =>
  (value, what) =>
    known.find((each) => each === value) ?? refuseValue(what, `one of ${known.join(', ')}`, value);

export const bytes: field.Field<Uint8Array> = (value, what) =>
  types.isUint8Array(value) ? value : refuseValue(what, 'binary', value);

/** A list in one cell, whose items are tuples. */
export const tuples = <T>(item: Codec<T>, lengthMax: number): Codec<readonly T[]> =>
  nested(repeated(nested(item), 0, lengthMax));

const refuseValue = (what: string, expected: string, came: unknown): never =>
  refuse(`${what} must be ${expected}, came ${describe(came)}`);

export const isList = (value: Value): value is readonly Value[] => Array.isArray(value);

function describe(value: unknown): string {
  if (typeof value === 'string') return `a string of ${value.length}`;
  if (Array.isArray(value)) return `an array of ${value.length}`;
  if (types.isUint8Array(value)) return `${value.length} bytes`;
  return String(value);
}

/** The result of decoding bytes from another process. `bad` describes the mistake. */
export type Decoded<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly bad: string };
