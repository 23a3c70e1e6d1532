import type { TimeoutError } from '../../errors.ts';
import { type Failure, timeoutError } from '../../gateway/index.ts';
import type { Hold } from '../../session/index.ts';

/** The errors of releases that the cluster has not confirmed, but whose locks end by themselves. */
const harmless = new WeakSet<object>();

/** The sticky holds whose release the cluster has not confirmed, each with that error. */
const stickyErrors = new WeakMap<Hold, TimeoutError>();

/** The error of a release that was called in time, and that the cluster has not confirmed. */
export function unconfirmedRelease(
  hold: Hold,
  isSessionOver: boolean,
  ttlMs: number,
  outage: Failure | undefined,
): TimeoutError {
  const isSticky = hold.options?.sticky === true;
  const when = isSessionOver ? 'before its session ended' : `within ${ttlMs} ms`;
  const text = `the release of lock ${JSON.stringify(hold.name)} was not confirmed ${when}`;
  const error = timeoutError(`${text}; ${consequenceOf(isSticky, isSessionOver)}`, 'unknown', outage);
  if (isSticky) stickyErrors.set(hold, error);
  else harmless.add(error);
  return error;
}

function consequenceOf(isSticky: boolean, isSessionOver: boolean): string {
  if (!isSticky) return isSessionOver ? 'the lock ends with that session' : 'it continues in the background';
  if (isSessionOver) return 'it is sticky, so it may still be held: attach it and release it';
  return 'it continues in the background until the session ends. It is sticky: then attach it and release it again';
}

/** Whether this error of a release leaves nothing to do: the lock was held until then, and ends by itself. */
export const isHarmless = (error: unknown): boolean => harmless.has(Object(error));

/**
 * The error of an unconfirmed release, if the hold is sticky and so may stay for ever. It does not help that the session seems to
 * live: the cluster may have ended it, or the process may exit before the release arrives.
 */
export const stickyReleaseError = (hold: Hold): TimeoutError | undefined => stickyErrors.get(hold);

/** Settles like `release`. But a harmless error is no unhandled rejection, which would end the process. */
export function mayGoUnawaited(release: Promise<void>): Promise<void> {
  const result: Promise<void> = release.catch((error: unknown) => {
    if (isHarmless(error)) result.catch(() => undefined);
    throw error;
  });
  return result;
}
