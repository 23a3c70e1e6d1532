import { LockError } from '../../errors.ts';
import { errorsIn } from '../../platform/index.ts';

/** The error of Holdfast that was thrown, also if `await using` has put it into a `SuppressedError`. Of several, the latest. */
export const lockErrorIn = (thrown: unknown): LockError | undefined =>
  errorsIn(thrown).find((error) => error instanceof LockError);
