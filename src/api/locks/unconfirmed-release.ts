import type { TimeoutError } from '../../errors.ts';
import { type Failure, timeoutError } from '../../gateway/index.ts';
import type { Hold } from '../../session/index.ts';

/** The errors of releases that were called in time, and that the cluster has not confirmed. */
const errors = new WeakMap<object, { readonly isSticky: boolean; readonly isSessionOver: boolean }>();

export function unconfirmedRelease(
  { name, options }: Hold,
  isSessionOver: boolean,
  ttlMs: number,
  outage: Failure | undefined,
): TimeoutError {
  const isSticky = options?.sticky === true;
  const when = isSessionOver ? 'before its session ended' : `within ${ttlMs} ms`;
  const text = `the release of lock ${JSON.stringify(name)} was not confirmed ${when}`;
  const error = timeoutError(`${text}; ${consequenceOf(isSticky, isSessionOver)}`, 'unknown', outage);
  errors.set(error, { isSticky, isSessionOver });
  return error;
}

function consequenceOf(isSticky: boolean, isSessionOver: boolean): string {
  if (!isSticky) return isSessionOver ? 'the lock ends with that session' : 'it continues in the background';
  if (isSessionOver) return 'it is sticky, so it may still be held: attach it and release it';
  return 'it continues in the background until the session ends. It is sticky: then attach it and release it again';
}

/** Whether this error of a release leaves nothing to do: the lock was held until then, and ends by itself. */
export const isHarmless = (error: unknown): boolean => errors.get(Object(error))?.isSticky === false;

/** Whether this error of a release means that a sticky hold may stay for ever. */
export function mayStayHeld(error: unknown): boolean {
  const facts = errors.get(Object(error));
  return facts?.isSticky === true && facts.isSessionOver;
}

/** Settles like `release`. But a harmless error is no unhandled rejection, which would end the process. */
export function mayGoUnawaited(release: Promise<void>): Promise<void> {
  const result: Promise<void> = release.catch((error: unknown) => {
    if (isHarmless(error)) result.catch(() => undefined);
    throw error;
  });
  return result;
}
