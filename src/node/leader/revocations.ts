import { type Command, type UnguardedCommand, withoutGuard } from '../../commands/index.ts';

/** These commands take nothing from another session, and do not end their own. */
const harmless: ReadonlySet<UnguardedCommand['kind']> = new Set([
  'open',
  'acquire',
  'acquire-all',
  'upgrade',
  'downgrade',
  'cancel',
  'release',
  'proclaim',
  'write',
]);

/**
 * Whether the command may end a session or revoke a hold. No follower may execute it before the leader, which would
 * otherwise go on acknowledging heartbeats for a lock that has another holder.
 */
export const mayRevoke = (command: Command): boolean => !harmless.has(withoutGuard(command).kind);
