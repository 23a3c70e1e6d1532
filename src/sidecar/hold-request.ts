import type { LockRequest } from '../api/locks/index.ts';
import type { LockProvider } from '../api/provider/index.ts';
import { outOfRange, wrongType } from '../errors.ts';
import { messageOf } from '../platform/index.ts';

/** The body of `POST /v1/holds`. Times are in milliseconds. */
export interface HoldRequest {
  readonly locks: readonly LockRequest[];
  readonly timeout: number | undefined;
  readonly ttl: number;
  readonly metadata: string | undefined;
}

type Fields = ReadonlyMap<string, unknown>;

/** The maximum of one week is below any timestamp, and below one second in nanoseconds, the unit of durations in Go. */
const ttlMs = { default: 10_000, min: 1_000, max: 7 * 24 * 3_600_000 };

/** It drops a byte order mark. It refuses invalid bytes, because two names would otherwise become the same. */
const utf8 = new TextDecoder('utf-8', { fatal: true });

/**
 * Reads the shape of a request, and leaves the rules for names, counts and sizes to the client. A field that is `null` counts
 * as absent, because many languages write it so. Throws a TypeError or RangeError that names the wrong field.
 */
export function readHoldRequest(body: Uint8Array, provider: Pick<LockProvider, 'createSemaphore'>): HoldRequest {
  const fields = fieldsOf(parsed(body), 'the body', ['locks', 'timeout', 'ttl', 'metadata']);
  const locks = fields.get('locks');
  if (!Array.isArray(locks) || locks.length === 0) {
    throw wrongType('locks must be a list with at least one lock, such as [{"lock": "report"}]');
  }
  const ttl = numberIn(fields, 'ttl') ?? ttlMs.default;
  if (ttl < ttlMs.min || ttl > ttlMs.max) {
    throw outOfRange(
      `ttl must be from ${ttlMs.min} to ${ttlMs.max} (one week), not ${ttl}: send a duration in milliseconds, not nanoseconds or a timestamp`,
    );
  }
  return {
    locks: locks.map((lock) => lockRequestOf(lock, provider)),
    timeout: numberIn(fields, 'timeout'),
    ttl,
    metadata: textIn(fields, 'metadata'),
  };
}

function parsed(body: Uint8Array): unknown {
  try {
    return JSON.parse(utf8.decode(body));
  } catch (error) {
    throw wrongType(`the body must be JSON in UTF-8, such as {"locks": [{"lock": "report"}]}: ${messageOf(error)}`);
  }
}

function lockRequestOf(given: unknown, provider: Pick<LockProvider, 'createSemaphore'>): LockRequest {
  const fields = fieldsOf(given, 'each item of locks', ['lock', 'mode', 'semaphore', 'maxCount', 'permits']);
  const [lock, mode, semaphore] = [textIn(fields, 'lock'), textIn(fields, 'mode'), textIn(fields, 'semaphore')];
  const [maxCount, permits] = [numberIn(fields, 'maxCount'), numberIn(fields, 'permits')];
  if (lock !== undefined && (semaphore ?? maxCount ?? permits) === undefined) {
    if (mode === undefined) return { lock };
    if (mode === 'read' || mode === 'upgradeable' || mode === 'write') return { lock, mode };
    throw wrongType('mode must be "read", "upgradeable" or "write". Leave it out for an exclusive lock');
  }
  if (semaphore !== undefined && maxCount !== undefined && (lock ?? mode) === undefined) {
    return { semaphore: provider.createSemaphore(semaphore, maxCount), permits };
  }
  throw wrongType(
    'each item of locks must have lock and optionally mode, or semaphore, maxCount and optionally permits',
  );
}

function fieldsOf(value: unknown, what: string, known: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw wrongType(`${what} must be an object. Its fields are ${known.join(', ')}`);
  }
  const fields = new Map(Object.entries(value));
  for (const key of fields.keys()) {
    if (known.includes(key)) continue;
    throw wrongType(`${what} has the unknown field ${JSON.stringify(key)}. Its fields are ${known.join(', ')}`);
  }
  return fields;
}

function numberIn(fields: Fields, key: string): number | undefined {
  const value = fields.get(key) ?? undefined;
  if (value === undefined || typeof value === 'number') return value;
  throw wrongType(`${key} must be a number, not ${typeof value}`);
}

function textIn(fields: Fields, key: string): string | undefined {
  const value = fields.get(key) ?? undefined;
  if (value === undefined || typeof value === 'string') return value;
  throw wrongType(`${key} must be a string, not ${typeof value}`);
}
