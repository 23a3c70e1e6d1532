/** Checks of the numbers in messages from peers. */

/** A safe integer, 0 or greater. */
export const isCount = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;

/** A safe integer, 1 or greater. */
export const isPositive = (value: unknown): value is number => isCount(value) && value > 0;
