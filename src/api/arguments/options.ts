import { outOfRange, wrongType } from '../../errors.ts';

/** Throws a TypeError unless `options` is an object whose keys are all `known`. `call` names the call in the message. */
export function checkKeys(options: unknown, known: readonly string[], call = 'this call'): void {
  if (typeof options !== 'object' || options === null) throw wrongType('options must be an object');
  for (const key of Object.keys(options)) {
    if (!known.includes(key)) {
      throw wrongType(`unknown option ${JSON.stringify(key)}; ${call} takes ${known.join(', ')}`);
    }
  }
}

/** Returns a whole number of at least `min`. Throws a TypeError or RangeError for anything else. */
export function checkWhole(value: unknown, what: string, min = 0): number {
  if (typeof value !== 'number') throw wrongType(`${what} must be a number, not ${typeof value}`);
  // Adding 0 turns -0 into 0. Nodes refuse a message with -0.
  if (Number.isSafeInteger(value) && value >= min) return value + 0;
  throw outOfRange(`${what} must be a whole number of at least ${min}, not ${value}`);
}
