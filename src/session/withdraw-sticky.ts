import type { Session } from './session.ts';

/**
 * Comes before a closing process frees anything, because nobody would release a sticky hold that it is granted then. The newest
 * request goes first, because a withdrawal can let in those behind it.
 */
export function withdrawSticky(sessions: readonly Session[]): void {
  const sticky = sessions.flatMap(({ stickyRequests }) => stickyRequests);
  for (const each of sticky.sort((one, other) => other.number - one.number)) each.leaveQueue();
}
