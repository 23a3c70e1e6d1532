import type { HoldName } from '../commands/index.ts';
import type { LockEntry } from './records.ts';
import type { TableState } from './state.ts';

/** Finds a current hold of any session. Undefined if it never existed, or was released, lost or upgraded. */
export function findHold(
  { locks, sessions, orphanSession }: Pick<TableState, 'locks' | 'sessions' | 'orphanSession'>,
  { name, token }: HoldName,
): LockEntry | undefined {
  const lock = locks.get(name);
  if (lock === undefined) return undefined;
  // A semaphore may have millions of holders. In that case a search by session is faster.
  if (lock.holders.length > sessions.size) {
    for (const { holds } of sessions.values()) {
      const hold = holds.get(token);
      if (hold !== undefined) return hold.lock === lock ? hold : undefined;
    }
    const hold = orphanSession.holds.get(token);
    return hold?.lock === lock ? hold : undefined;
  }
  for (const hold of lock.holders) if (hold.token === token) return hold;
  return undefined;
}
