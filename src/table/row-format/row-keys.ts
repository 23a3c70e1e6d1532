import { FieldError, positive } from '../../commands/index.ts';

const digitsOfUnit = (unit: number): string => unit.toString(16).padStart(4, '0');

const latinDigits: readonly string[] = Array.from({ length: 256 }, (_, unit) => digitsOfUnit(unit));

/** Builds an ASCII key that sorts like the name: each code unit becomes four hex digits. */
export function nameKey(letter: string, name: string): string {
  let key = letter;
  for (let at = 0; at < name.length; at += 1) {
    const unit = name.charCodeAt(at);
    key += latinDigits[unit] ?? digitsOfUnit(unit);
  }
  return key;
}

/** The name in a key of `nameKey`. The caller must validate the name. */
export function nameInKey(key: string): string {
  if (!/^.(?:[0-9a-f]{4})+$/.test(key)) throw new FieldError('its key is not well formed');
  let name = '';
  for (let at = 1; at < key.length; at += 4) name += String.fromCharCode(Number.parseInt(key.slice(at, at + 4), 16));
  return name;
}

const digits = 14;

/** Builds a key that sorts by number. Fourteen hex digits are sufficient for every safe integer. */
export const keyOf = (letter: string, ...numbers: readonly number[]): string =>
  letter + numbers.map((number) => number.toString(16).padStart(digits, '0')).join('');

/** The numbers in a key of `keyOf`. Throws a `FieldError` if the key is invalid. */
export function numbersIn(key: string, count: 1): readonly [number];
export function numbersIn(key: string, count: 2): readonly [number, number];
export function numbersIn(key: string, count: 1 | 2): readonly number[] {
  if (key.length !== 1 + count * digits) throw new FieldError('its key is not well formed');
  return count === 1 ? [numberAt(key, 0)] : [numberAt(key, 0), numberAt(key, 1)];
}

/** Runs for each of up to two million rows, where a regular expression and `parseInt` take several times as long. */
function numberAt(key: string, place: number): number {
  let number = 0;
  for (let at = 1 + place * digits; at <= (place + 1) * digits; at += 1) {
    const code = key.charCodeAt(at);
    if (code >= 0x30 && code <= 0x39) number = number * 16 + (code - 0x30);
    else if (code >= 0x61 && code <= 0x66) number = number * 16 + (code - 0x61 + 10);
    else throw new FieldError('its key is not well formed');
  }
  return positive(number, 'a number in its key');
}
