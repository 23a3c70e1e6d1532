import { kindOf, type Mode, type Part, partsMax } from '../../commands/index.ts';
import { KindMismatchError, outOfRange, SemaphoreLimitError, wrongType } from '../../errors.ts';
import { checkKeys, checkName } from '../arguments.ts';
import { DistributedLock } from './lock.ts';
import type { ReaderWriterMode } from './reader-writer-handle.ts';
import { DistributedReaderWriterLock } from './reader-writer-lock.ts';
import { checkPermits, DistributedSemaphore } from './semaphore.ts';

/** One of the locks for `acquireAll`. */
export type LockRequest =
  /** An exclusive lock, or its name. */
  | { readonly lock: DistributedLock | string; readonly mode?: undefined }
  /** A reader-writer lock, or its name, and the mode. */
  | { readonly lock: DistributedReaderWriterLock | string; readonly mode: ReaderWriterMode }
  /** Permits of a semaphore; 1 by default. */
  | { readonly semaphore: DistributedSemaphore; readonly permits?: number | undefined };

const modes: ReadonlyMap<unknown, Mode> = new Map([
  ['read', 'R'],
  ['upgradeable', 'U'],
  ['write', 'W'],
]);

/**
 * What to acquire for each name, in the order in which the names first appear. Requests for the same name are merged:
 * the strongest mode counts, and permits are added up. Throws a TypeError, RangeError or `InvalidNameError` unless
 * these are 1 to 64 valid requests, and a `KindMismatchError` or `SemaphoreLimitError` if requests for one name
 * contradict each other.
 */
export function partsOf(requests: readonly LockRequest[]): readonly Part[] {
  if (!Array.isArray(requests)) throw wrongType('acquireAll takes a list of locks');
  if (requests.length === 0) throw outOfRange('acquireAll takes at least one lock, not an empty list');
  const parts = new Map<string, Part>();
  for (const request of requests) {
    const part = partOf(request);
    const before = parts.get(part.name);
    parts.set(part.name, before === undefined ? part : merged(before, part));
  }
  if (parts.size > partsMax) throw outOfRange(`acquireAll takes at most ${partsMax} locks, not ${parts.size}`);
  return [...parts.values()];
}

/** The semaphores for which all of these valid requests have `followLimit`. Undefined if there are none. */
export function followedIn(requests: readonly LockRequest[]): readonly string[] | undefined {
  const semaphores = requests.filter((request) => 'semaphore' in request).map(({ semaphore }) => semaphore);
  const fixed = new Set(semaphores.filter(({ followsLimit }) => !followsLimit).map(({ name }) => name));
  const followed = semaphores.map(({ name }) => name).filter((name) => !fixed.has(name));
  return followed.length === 0 ? undefined : followed;
}

function partOf(request: LockRequest): Part {
  if (typeof request !== 'object' || request === null)
    throw wrongType("each lock of acquireAll must be an object such as { lock: 'name' }");
  checkKeys(request, ['lock', 'mode', 'semaphore', 'permits'], 'each lock of acquireAll');
  if ('semaphore' in request) return permitsOf(request);
  const { lock, mode } = request;
  if ((Reflect.get(request, 'permits') ?? 1) !== 1) {
    throw wrongType(
      'a lock has no permits: pass { semaphore: createSemaphore(name, maxCount), permits } to acquireAll',
    );
  }
  const isReaderWriter =
    lock instanceof DistributedReaderWriterLock || (typeof lock === 'string' && mode !== undefined);
  if (!isReaderWriter && !(lock instanceof DistributedLock) && typeof lock !== 'string') {
    throw wrongType('lock must be a lock of this package, or a name');
  }
  const name = typeof lock === 'string' ? checkName(lock) : lock.name;
  if (!isReaderWriter && mode === undefined) return { name, mode: 'X', permits: 1, limit: 0 };
  const wanted = modes.get(mode);
  if (wanted !== undefined && isReaderWriter) return { name, mode: wanted, permits: 1, limit: 0 };
  throw wrongType(
    `mode must be "read", "upgradeable" or "write" for a reader-writer lock, and absent for an exclusive one`,
  );
}

function permitsOf(request: Extract<LockRequest, { readonly semaphore: unknown }>): Part {
  const { semaphore, permits = 1 } = request;
  if (!(semaphore instanceof DistributedSemaphore) || 'lock' in request || 'mode' in request) {
    throw wrongType('semaphore must be a semaphore of this package, and can be combined only with permits');
  }
  return { name: semaphore.name, mode: 'S', permits: checkPermits(permits, semaphore), limit: semaphore.maxCount };
}

const strength: readonly Mode[] = ['R', 'U', 'W'];

function merged(one: Part, other: Part): Part {
  const [wanted, actual] = [kindOf(other.mode), kindOf(one.mode)];
  const shown = JSON.stringify(one.name);
  if (wanted !== actual) {
    throw new KindMismatchError(`${shown} is requested as ${actual} and as ${wanted} in one call`, { wanted, actual });
  }
  if (one.limit !== other.limit) {
    const text = `semaphore ${shown} is requested with ${one.limit} and with ${other.limit} total permits in one call`;
    throw new SemaphoreLimitError(text, { wanted: other.limit, actual: one.limit });
  }
  if (one.mode === 'S') {
    const permits = checkPermits(one.permits + other.permits, { name: one.name, maxCount: one.limit });
    return { ...one, permits };
  }
  return strength.indexOf(other.mode) > strength.indexOf(one.mode) ? other : one;
}
