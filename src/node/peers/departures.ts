import { type CoreStatus, type LogIndex, type MemberId, membersOf } from '../../../raft/index.ts';

/**
 * Notices which nodes are no longer members, as soon as that is final. They are then disconnected: when they connect
 * again, they are told. Before that, a leader that removes itself still needs its connections.
 */
export class Departures {
  /** The index of the newest committed configuration, and its members. */
  #index: LogIndex = -1;
  #members: ReadonlySet<MemberId> = new Set();

  /** The index of the last configuration that `since` has compared. */
  get configIndex(): LogIndex {
    return this.#index;
  }

  /**
   * The nodes that have left since the last call. `unverified` returns the peers that were accepted before this node could
   * tell whether they are members, and of which it can tell that now.
   */
  since(
    { configIndex, commitIndex, configuration }: Pick<CoreStatus, 'configIndex' | 'commitIndex' | 'configuration'>,
    unverified: () => readonly MemberId[],
  ): readonly MemberId[] {
    if (configIndex > commitIndex) return [];
    const accepted = unverified();
    if (configIndex === this.#index && accepted.length === 0) return [];
    const former = new Set([...this.#members, ...accepted]);
    this.#index = configIndex;
    this.#members = new Set(membersOf(configuration).map(({ id }) => id));
    return [...former].filter((member) => !this.#members.has(member));
  }
}
