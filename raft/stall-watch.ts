import type { Peers } from './peers.ts';
import type { RaftState } from './raft-state.ts';
import { isReplaceable } from './replaceable.ts';
import type { LogIndex } from './types.ts';

/**
 * Decides whether a leader whose disk has stalled makes way for another one.
 *
 * If only its own disk is bad, it should. But disks often stall together, as when they share a storage system. Then nobody can be
 * elected, and without a leader all sessions would expire. Heartbeats need no disk, so this leader had better stay. To tell the two
 * cases apart, it adds an empty entry, and makes way if the others store that while its own write is still under way.
 *
 * A leader accepts no other entries during a stall, so the end of its log is what the others must reach.
 */
export class StallWatch {
  readonly #state: RaftState;
  readonly #peers: Peers;
  /** The last empty entry, and when it was added. */
  #test: { readonly index: LogIndex; readonly at: number } | undefined;
  /** Whether nothing was proposed since then. */
  #isIdle = false;
  /** Set while each check finds that this leader must make way. */
  #makesWaySince: number | undefined;

  constructor(state: RaftState, peers: Peers) {
    this.#state = state;
    this.#peers = peers;
  }

  /** While this is true, the leader sends nothing, so that the election timeouts of the others run. */
  get makesWay(): boolean {
    return this.#isInStall(this.#makesWaySince);
  }

  /** The leader has made way for an election timeout. A write that ends sooner costs no election. */
  get mustStepDown(): boolean {
    const { now, options } = this.#state;
    return this.makesWay && now - (this.#makesWaySince ?? now) >= options.electionTimeout;
  }

  /** Call it for each proposal, also for one that is refused. */
  recordProposal(): void {
    this.#isIdle = false;
  }

  /** Call it at each tick, and when a peer has stored entries. A peer without contact after `silentAt` is silent. */
  check(silentAt: number): void {
    const { now, options, log, diskStalledAt } = this.#state;
    if (diskStalledAt === undefined) return;
    const isOverdue = now - diskStalledAt >= options.stallTolerance;
    const mayElect = isReplaceable(this.#state, this.#peers, log.last.index, silentAt);
    if (isOverdue || (mayElect && this.#isInStall(this.#test?.at))) {
      if (!this.makesWay) this.#makesWaySince = now;
      return;
    }
    this.#makesWaySince = undefined;
    // Entries from before the stall prove nothing, because the other disks may have stalled after they stored them.
    if (mayElect && !this.#isOnlyTesting) {
      this.#test = { index: this.#state.addEmpty().index, at: now };
      this.#isIdle = true;
    }
  }

  /** Whether the stalled write is that of the empty entry itself. On a slow disk, each such entry would cause the next. */
  get #isOnlyTesting(): boolean {
    return this.#isIdle && (this.#test?.index ?? 0) > this.#state.durableIndex;
  }

  /** Whether `time` lies in the present stall. */
  #isInStall(time: number | undefined): boolean {
    const { diskStalledAt } = this.#state;
    return diskStalledAt !== undefined && time !== undefined && time >= diskStalledAt;
  }
}
