import {
  type Chain,
  type Configuration,
  type ConfigurationAt,
  decodeConfiguration,
  type Entry,
  type LogIndex,
  type MemberId,
  type Term,
} from '../../../raft/index.ts';
import type { MemberSettings } from '../../../src/commands/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

interface StoredConfiguration extends ConfigurationAt {
  readonly term: Term;
  readonly chain: Chain;
}

/** Whether `holds` is true for a majority of the voters, and in a joint configuration also of the outgoing ones. */
export const hasQuorum = ({ voters, outgoing }: Configuration, holds: (member: MemberId) => boolean): boolean =>
  [voters, outgoing].every(
    (group) => group.length === 0 || group.filter(({ id }) => holds(id)).length * 2 > group.length,
  );

/** The configurations and member settings that one cluster really had, whatever its nodes know of them. */
export class MemberHistory {
  /** The committed configurations, oldest first. Empty until the cluster is formed. */
  readonly committed: Configuration[] = [];
  /** Oldest first. */
  readonly settings: MemberSettings[] = [];
  readonly #checker: InvariantChecker;
  /** Configurations in any log that may still be committed, by rising index. */
  readonly #open: StoredConfiguration[] = [];
  readonly #seen = new Set<string>();
  #appliedIndex: LogIndex = 0;

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  get current(): Configuration | undefined {
    return this.committed.at(-1);
  }

  /**
   * The committed configuration, and all that can follow it without another proposal. Terms never fall within a log, so an
   * entry cannot follow a committed one of a later term. An idle cluster may never reach the index of such an entry.
   */
  get possible(): readonly Configuration[] {
    const { committedIndex, committedTerm } = this.#checker;
    const open = this.#open.filter(({ index, term }) => index <= committedIndex || term >= committedTerm);
    return [...this.committed.slice(-1), ...open.map(({ configuration }) => configuration)];
  }

  /** A node has loaded or formed this configuration. */
  began({ index, configuration }: ConfigurationAt): void {
    // A first member can form the cluster and lose its disk before the others have. They then agree on another one.
    const isOpen = this.committed.length === 0 || this.#checker.committedIndex === 0;
    if (isOpen && index === 0 && configuration.voters.length > 0) this.committed[0] = configuration;
  }

  /** A node has added a configuration to its log. Returns false if it is not the first one. */
  proposed({ index, term, chain, payload }: Entry): boolean {
    if (this.#seen.has(`${index}/${term}`)) return false;
    this.#seen.add(`${index}/${term}`);
    this.#open.push({ index, term, chain, configuration: decodeConfiguration(payload) });
    this.#open.sort((one, other) => one.index - other.index);
    return true;
  }

  /** Records the configurations that were committed since the last call, and calls `each` after each of them. */
  update(each: (former: Configuration, next: Configuration) => void): void {
    for (
      let [next] = this.#open;
      next !== undefined && next.index <= this.#checker.committedIndex;
      [next] = this.#open
    ) {
      this.#open.shift();
      if (this.#checker.committedChain(next.index) !== next.chain) {
        this.#checker.count('lost configurations');
        continue;
      }
      const former = this.current ?? next.configuration;
      this.committed.push(next.configuration);
      each(former, next.configuration);
    }
  }

  /** A table has these settings after the entry at `index`. Returns false if another table was there before. */
  applied(index: LogIndex, settings: MemberSettings): boolean {
    if (index <= this.#appliedIndex) return false;
    this.#appliedIndex = index;
    if (settings !== this.settings.at(-1)) this.settings.push(settings);
    return true;
  }
}
