/** Validates the fields of messages between processes. */

import { types } from 'node:util';
import type { Value } from '../transport.ts';

/** Long texts such as JSON can fill a whole message. */
const textCharsMax = 4 * 1024 * 1024;

/** A message has an invalid format. Thrown and caught only within the decoders. */
class MalformedMessage extends Error {}

/** Calls `read` and converts a `MalformedMessage` to `bad`. Other errors are bugs and are thrown again. */
export function reading<T>(read: () => T): Decoded<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    if (error instanceof MalformedMessage) return { ok: false, bad: error.message };
    throw error;
  }
}

/** Refuses the current message. For rules that involve several fields. */
export function refuse(why: string): never {
  throw new MalformedMessage(why);
}

/** Reads and validates the fields of a tuple in order. `end` verifies that there are no further fields. */
export class MessageReader {
  readonly #values: readonly Value[];
  readonly #what: string;
  #next = 0;

  constructor(value: Value, what: string) {
    if (!isList(value)) refuse(`${what} is not an array`);
    this.#values = value;
    this.#what = what;
  }

  /** A safe integer, 0 or greater. */
  count(name: string): number {
    const value = this.any();
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) {
      return this.#refuse(name, 'an integer from 0 to 2^53 - 1', value);
    }
    return value;
  }

  optionalCount(name: string): number | undefined {
    return this.#skipsNull() ? undefined : this.count(name);
  }

  /** A string of at most `charsMax` UTF-16 code units. */
  text(name: string, charsMax: number = textCharsMax): string {
    const value = this.any();
    if (typeof value === 'string' && value.length <= charsMax) return value;
    return this.#refuse(name, `a string of 0 to ${charsMax} characters`, value);
  }

  optionalText(name: string, charsMax: number): string | undefined {
    return this.#skipsNull() ? undefined : this.text(name, charsMax);
  }

  /** Like `text`, but not empty. */
  id(name: string, charsMax: number): string {
    const value = this.any();
    if (typeof value === 'string' && value !== '' && value.length <= charsMax) return value;
    return this.#refuse(name, `a string of 1 to ${charsMax} characters`, value);
  }

  optionalId(name: string, charsMax: number): string | undefined {
    return this.#skipsNull() ? undefined : this.id(name, charsMax);
  }

  /** Any finite number. */
  number(name: string): number {
    const value = this.any();
    return typeof value === 'number' && Number.isFinite(value) ? value : this.#refuse(name, 'a number', value);
  }

  oneOf<T extends string>(name: string, known: readonly T[]): T {
    const value = this.any();
    return known.find((each) => each === value) ?? this.#refuse(name, `one of ${known.join(', ')}`, value);
  }

  flag(name: string): boolean {
    const value = this.any();
    return typeof value === 'boolean' ? value : this.#refuse(name, 'a boolean', value);
  }

  bytes(name: string): Uint8Array {
    const value = this.any();
    return types.isUint8Array(value) ? value : this.#refuse(name, 'binary', value);
  }

  list(name: string, lengthMax: number): readonly Value[] {
    const value = this.any();
    return isList(value) && value.length <= lengthMax
      ? value
      : this.#refuse(name, `an array of at most ${lengthMax}`, value);
  }

  /** The next field without validation. It is `undefined` after the end, which all methods above refuse. */
  any(): Value {
    const value = this.#values[this.#next];
    this.#next += 1;
    return value;
  }

  /** Whether an optional field follows. */
  get hasMore(): boolean {
    return this.#next < this.#values.length;
  }

  end(): void {
    if (this.#next !== this.#values.length) {
      refuse(`${this.#what} has ${this.#values.length} fields, expected ${this.#next}`);
    }
  }

  #skipsNull(): boolean {
    if (this.#values[this.#next] !== null) return false;
    this.#next += 1;
    return true;
  }

  #refuse(name: string, expected: string, came: Value): never {
    return refuse(`${this.#what}: ${name} must be ${expected}, came ${describe(came)}`);
  }
}

export const isList = (value: Value): value is readonly Value[] => Array.isArray(value);

function describe(value: Value): string {
  if (typeof value === 'number') return String(value);
  if (typeof value === 'string') return `a string of ${value.length}`;
  if (isList(value)) return `an array of ${value.length}`;
  if (types.isUint8Array(value)) return `${value.length} bytes`;
  return String(value);
}

/** The result of decoding bytes from another process. `bad` describes the mistake. */
export type Decoded<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly bad: string };
