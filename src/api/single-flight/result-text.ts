import { valueBytesMax } from '../../commands/index.ts';
import { LimitExceededError, wrongType } from '../../errors.ts';
import { messageOf } from '../../platform/index.ts';

/**
 * The stored form of a result: its JSON, or the empty text for `undefined`. Throws unless `valueIn` would restore an equal
 * value. `shown` names the flight in messages.
 */
export function textOf(value: unknown, shown: string): string {
  let text: string;
  try {
    text = value === undefined ? '' : JSON.stringify(value, keepIfJson);
  } catch (error) {
    throw wrongType(`the result of ${shown} is not JSON: ${messageOf(error)}. Return plain data, or nothing`);
  }
  const bytes = Buffer.byteLength(text);
  if (bytes <= valueBytesMax) return text;
  const found = `the result of ${shown} has ${bytes} bytes of JSON, and at most ${valueBytesMax} are allowed`;
  throw new LimitExceededError(`${found}: store it elsewhere, and return a reference to it`);
}

export const valueIn = (text: string): unknown => (text === '' ? undefined : JSON.parse(text));

/** `this[key]` is the value before its `toJSON` was called. */
function keepIfJson(this: Readonly<Record<string, unknown>>, key: string, converted: unknown): unknown {
  const value = this[key];
  if (Object.is(value, converted) && (isJson(value) || (value === undefined && !Array.isArray(this)))) return value;
  const found = typeof value === 'object' ? 'an object of a class' : typeof value === 'number' ? value : typeof value;
  throw new TypeError(`${key === '' ? 'it' : JSON.stringify(key)} is ${found}`);
}

function isJson(value: unknown): boolean {
  if (typeof value !== 'object') return ['string', 'boolean'].includes(typeof value) || Number.isFinite(value);
  if (value === null || Array.isArray(value)) return true;
  // Plain objects of another VM context have another prototype.
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
