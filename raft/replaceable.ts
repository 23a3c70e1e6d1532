import type { Peers } from './peers.ts';
import type { RaftState } from './raft-state.ts';
import type { LogIndex } from './types.ts';

/**
 * Whether the other voters may be able to elect a leader without this one. A vote must be written to disk, so a voter is unable
 * to give one in two cases:
 *
 * - Its process has ended: its host has refused a connection after `silentAt`, and it has not answered since.
 * - It answers, and gets the entries up to `index`, but has not stored them.
 *
 * Nothing is known about the disk of a voter that has been silent since `silentAt`, or that needs a snapshot before it can
 * append. So these count as able.
 */
export function isReplaceable({ log }: RaftState, peers: Peers, index: LogIndex, silentAt: number): boolean {
  return peers.areQuorum(({ refusedAt, heardAt, contactAt, mode, next, match }) => {
    if (refusedAt > silentAt && refusedAt >= heardAt) return false;
    const needsSnapshot = mode === 'snapshot' || next <= log.base.index;
    return contactAt <= silentAt || needsSnapshot || match >= index;
  });
}
