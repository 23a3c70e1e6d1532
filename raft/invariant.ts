/** An invariant of the algorithm is broken. The core stops permanently, and the data on disk must stay as they are. */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
}

/**
 * Throws an `InvariantViolation`. On hot paths call it behind an `if`, so that the message is built only when needed.
 * Negate the comparison that must hold instead of reversing it, so that `NaN` fails, too.
 */
export function violation(message: string): never {
  throw new InvariantViolation(message);
}

/** Also checked in production: a node that continues with a broken invariant could damage the data of others. */
export function invariant(condition: boolean, message: string): asserts condition {
  if (!condition) violation(message);
}
