import { type CoreStatus, type LogIndex, membersOf, nodeIdOf } from '../../raft/index.ts';

/**
 * Notices which nodes are no longer members, as soon as that is final. They are then disconnected: when they connect
 * again, they are told. Before that, a leader that removes itself still needs its connections.
 */
export class Departures {
  /** The index of the newest committed configuration, and its members. */
  #index: LogIndex = -1;
  #nodeIds: ReadonlySet<string> = new Set();

  /**
   * The nodes that have left since the last call. `unverified` returns the peers that were accepted although this node
   * could not tell whether they are members.
   */
  since(
    { configIndex, commitIndex, configuration }: Pick<CoreStatus, 'configIndex' | 'commitIndex' | 'configuration'>,
    unverified: () => readonly string[],
  ): readonly string[] {
    if (configIndex === this.#index || configIndex > commitIndex) return [];
    const former = new Set([...this.#nodeIds, ...unverified()]);
    this.#index = configIndex;
    this.#nodeIds = new Set(membersOf(configuration).map(({ id }) => nodeIdOf(id)));
    return [...former].filter((nodeId) => !this.#nodeIds.has(nodeId));
  }
}
