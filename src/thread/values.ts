import { types } from 'node:util';
import { outOfRange, wrongType } from '../errors.ts';
import { errorFor, failureCodes } from '../gateway/index.ts';
import { codeOf } from '../platform/index.ts';

/** Marks an object that stands for an error. */
const errorKey = 'holdfast:error';

/** Deeper parts are left out, which also ends cycles. */
const depthMax = 8;

/**
 * Prepares a value for another thread. A port copies errors without their class and `code`, and refuses functions. So
 * errors become plain objects, and functions are left out. `unpacked` makes errors of them again.
 */
export function packed(value: unknown, depth = 0): unknown {
  if (typeof value === 'function' || typeof value === 'symbol' || depth > depthMax) return undefined;
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || types.isDate(value)) return value;
  if (Array.isArray(value)) return value.map((item) => packed(item, depth + 1));
  const fields = mapFields(value, (field) => packed(field, depth + 1));
  if (!Error.isError(value)) return fields;
  const { name, message, stack, cause } = value;
  return { [errorKey]: { name, message, stack, cause: packed(cause, depth + 1), fields } };
}

/** Reverses `packed`. Public errors get their class again. Others keep their name and properties. */
export function unpacked<T>(value: unknown): T {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || types.isDate(value))
    return value as T;
  if (Array.isArray(value)) return value.map(unpacked) as T;
  return (errorKey in value ? errorOf(unpacked(value[errorKey])) : mapFields(value, unpacked)) as T;
}

interface PackedError {
  readonly name: string;
  readonly message: string;
  readonly stack: string | undefined;
  readonly cause: unknown;
  readonly fields: object;
}

function errorOf(given: PackedError): Error {
  const { name, stack, cause, fields } = given;
  const error = Object.assign(emptyErrorOf(given), fields);
  const hidden = { ...(error.name === name ? {} : { name }), ...(cause === undefined ? {} : { cause }), stack };
  for (const [key, value] of Object.entries(hidden)) {
    Object.defineProperty(error, key, { value, writable: true, configurable: true });
  }
  return error;
}

function emptyErrorOf({ name, message: text, fields }: PackedError): Error {
  const code = failureCodes.find((each) => each === codeOf(fields));
  if (code === 'INVALID_ARGUMENT') return name === 'TypeError' ? wrongType(text) : outOfRange(text);
  // Errors of the store have some of the same codes.
  return code !== undefined && 'outcome' in fields ? errorFor({ code, text }) : new Error(text);
}

const mapFields = (value: object, map: (field: unknown) => unknown): object =>
  Object.fromEntries(Object.entries(value).map(([key, field]) => [key, map(field)]));
