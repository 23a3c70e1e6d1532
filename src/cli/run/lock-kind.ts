import { CompositeHandle, type LockHandle, type LockRequest, type SemaphoreOptions } from '../../api/locks/index.ts';
import type { HoldfastClient } from '../../api/provider/index.ts';
import { usageFailure } from '../output/exit-codes.ts';

/** Flags that select the kind of lock and its owner. Default: an exclusive lock. */
export interface KindFlags {
  /** Read side of a reader-writer lock. */
  readonly shared?: boolean;
  /** Write side of a reader-writer lock. */
  readonly write?: boolean;
  /** A semaphore with this limit. */
  readonly semaphore?: number;
  /** Permits of each semaphore. Default 1. */
  readonly permits?: number;
  readonly owner?: string;
}

/** The handle of `holdfast lock`: one lock, or several that were acquired together. */
export type Held = LockHandle | CompositeHandle;

/** The handles of the individual locks. */
export const locksOf = (held: Held): readonly LockHandle[] => (held instanceof CompositeHandle ? held.parts : [held]);

/**
 * Names the locks when they are lost, like `shown`. If one of several locks is lost, all count as lost.
 */
export function shownLoss(held: Held): string {
  return locksOf(held).length > 1 ? `one of the ${shown(held)}` : shown(held);
}

/** Names the locks for messages, such as `lock "a" (token 7)`. */
export function shown(held: Held): string {
  const locks = locksOf(held).map(({ name, fencingToken }) => `${JSON.stringify(name)} (token ${fencingToken})`);
  return `${locks.length > 1 ? 'locks' : 'lock'} ${locks.join(', ')}`;
}

/**
 * Separates the lock names before `--` from the command after it, because commander returns all words in one list.
 * Without `--`, the first word is the name.
 */
export function splitWords(
  words: readonly string[],
  argv: readonly string[],
): { readonly names: readonly [string, ...string[]]; readonly command: readonly [string, ...string[]] } {
  const dashes = argv.indexOf('--');
  const at = dashes === -1 ? 1 : words.length - (argv.length - dashes - 1);
  const [name, ...names] = words.slice(0, Math.max(0, at));
  const [command, ...args] = words.slice(Math.max(0, at));
  if (name === undefined) throw usageFailure('expected the name of a lock before --');
  if (command === undefined) throw usageFailure('expected a command after --');
  return { names: [name, ...names], command: [command, ...args] };
}

/** Acquires a single lock of its kind, or several locks atomically. */
export async function acquireByKind(
  client: HoldfastClient,
  [name, ...others]: readonly [string, ...string[]],
  { kind, options }: { readonly kind: KindFlags; readonly options: SemaphoreOptions },
): Promise<Held> {
  if (others.length > 0) {
    const requests = [name, ...others].map((each) => requestFor(client, each, kind));
    return await client.acquireAll(requests, options);
  }
  if (kind.semaphore !== undefined) {
    return await client.acquireSemaphore(name, kind.semaphore, { ...options, permits: kind.permits ?? 1 });
  }
  if (kind.shared === true) return await client.acquireReadLock(name, options);
  if (kind.write === true) return await client.acquireWriteLock(name, options);
  return await client.acquireLock(name, options);
}

function requestFor(client: HoldfastClient, name: string, kind: KindFlags): LockRequest {
  if (kind.semaphore !== undefined) {
    return { semaphore: client.createSemaphore(name, kind.semaphore), permits: kind.permits ?? 1 };
  }
  if (kind.shared === true) return { lock: name, mode: 'read' };
  return kind.write === true ? { lock: name, mode: 'write' } : { lock: name };
}
