import type { Peers } from './peers.ts';
import type { RaftState } from './raft-state.ts';
import { isReplaceable } from './replaceable.ts';
import type { LogIndex } from './types.ts';

/** In election timeouts. It is long because the silent voters may be dead, and then nobody can be elected. */
const blockedTimeoutsMax = 10;

/**
 * Finds a leader that commits nothing, and may keep a majority from electing another one. With five voters:
 *
 *   1. The leader loses contact with two healthy voters.
 *   2. The disk of a third one hangs. It still answers heartbeats, so the leader has its quorum.
 *   3. The fourth hears the leader, and refuses to vote for the first two.
 *
 * This cannot happen with three voters, because every other majority needs the hanging disk too.
 *
 * A voter whose host refuses connections has no process, and elects nobody. Each refusal starts the wait again. So the leader
 * stays while they go on, and steps down if that voter has restarted out of its reach.
 */
export class CommitWatch {
  /**
   * Set while each tick finds that this leader may block others. `stored` is a measure of the progress of the cluster,
   * and has had this value at every tick from `since` on.
   */
  #blocked: { readonly since: number; readonly stored: number } | undefined;

  /** Call it at each tick. `opened`: the first entry of this leader's term. */
  mustStepDown(state: RaftState, peers: Peers, opened: LogIndex): boolean {
    const { now, commit, options } = state;
    if (!mayBlockOthers(state, peers, Math.max(commit + 1, opened))) {
      this.#blocked = undefined;
      return false;
    }
    // Rises with each commit, and while a member catches up.
    const stored = peers.all.reduce((sum, { match }) => sum + Math.min(match, commit), commit);
    if (this.#blocked?.stored !== stored) this.#blocked = { since: now, stored };
    return now - this.#blocked.since >= blockedTimeoutsMax * options.electionTimeout;
  }
}

/** `next`: the first entry whose copies would raise the commit index. Those of earlier terms never do. */
function mayBlockOthers(state: RaftState, peers: Peers, next: LogIndex): boolean {
  const { now, durableIndex, options } = state;
  if (durableIndex < next) return false;
  const silentAt = now - options.electionTimeout;
  // A snapshot shows no progress until it is complete, and an election would start it again.
  if (peers.all.some(({ mode, contactAt }) => mode === 'snapshot' && contactAt > silentAt)) return false;
  return isReplaceable(state, peers, next, silentAt);
}
