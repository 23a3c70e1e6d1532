import type { Chain, Configuration, CoreStatus, Entry, LogIndex, MemberId, Term } from '../../raft/index.ts';
import type { LogImage } from './log-image.ts';
import { assertRule } from './violation.ts';

/**
 * Checks the Raft invariants of the whole cluster. It records all elections, commits and applied entries, and compares
 * each new event with them.
 */
export class InvariantChecker {
  readonly counts: Map<string, number>;
  readonly #ignoredRules: ReadonlySet<string>;
  readonly #leaders = new Map<Term, MemberId>();
  /** As `member/term`. */
  readonly #wonTerms = new Set<string>();
  /** By term: the last configuration that was both in force and committed at its leader. */
  readonly #settled = new Map<Term, Configuration>();
  readonly #votes = new Map<string, MemberId>();
  /** The hash chain of the entry, by index and term. There can be only one. */
  readonly #chains = new Map<number, Chain>();
  /** For each committed index from 1: the chain of the entry, and the term of the leader that committed it first. */
  readonly #committed: { readonly chain: Chain; readonly inTerm: Term }[] = [];
  /** The state of the state machine, by index. */
  readonly #states = new Map<LogIndex, number>();
  readonly #disks = new Map<MemberId, LogImage>();

  /** Rules in `ignoredRules` are not checked. This shows whether other rules find the same bug. */
  constructor(ignoredRules: readonly string[] = [], counts: Map<string, number> = new Map()) {
    this.counts = counts;
    this.#ignoredRules = new Set(ignoredRules);
  }

  /** All disks are lost, and a new cluster begins. */
  newCluster(): void {
    for (const known of [this.#leaders, this.#settled, this.#votes, this.#chains, this.#states, this.#disks])
      known.clear();
    this.#wonTerms.clear();
    this.#committed.length = 0;
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }

  assert(holds: boolean, rule: string, message: () => string): void {
    if (!holds && !this.#ignoredRules.has(rule)) assertRule(holds, rule, message);
  }

  /** Records the durable log of a member. It still counts when the member is down or removed. */
  trackLog(member: MemberId, durable: LogImage): void {
    this.#disks.set(member, durable);
  }

  get committedIndex(): LogIndex {
    return this.#committed.length;
  }

  /** The term of the newest committed entry. */
  get committedTerm(): Term {
    return this.#committed.at(-1)?.inTerm ?? 0;
  }

  committedChain(index: LogIndex): Chain | undefined {
    return index === 0 ? 0 : this.#committed[index - 1]?.chain;
  }

  /** I3: a member added an entry to its log. */
  stored(member: MemberId, entry: Entry): void {
    const key = entry.index * 2 ** 24 + entry.term;
    const known = this.#chains.get(key);
    if (known === undefined) this.#chains.set(key, entry.chain);
    else this.assert(known === entry.chain, 'I3', () => `${member}: two entries ${entry.index}/${entry.term}`);
  }

  /**
   * I7: a member removed an entry from its log by truncation. `term`: the later of its term before that turn, and that of the entry
   * which it took instead. A copy that was no part of the commit may go (paper, figure 8):
   *
   *   1. A member has an uncommitted entry of term 3, and pauses. The leader of term 4 sends it another one.
   *   2. The leader of term 5 commits the entry of term 3 with other members.
   *   3. The member resumes, and reads the message of term 4 first.
   */
  truncated(member: MemberId, entry: Entry, term: Term): void {
    const committed = this.#committed[entry.index - 1];
    const isCommitted = committed?.chain === entry.chain && committed.inTerm <= term;
    this.assert(!isCommitted, 'I7', () => `${member} truncates ${entry.index}/${entry.term}, which is committed`);
  }

  /** I23: a member begins to lead. If it did so again, it could replace entries that it had sent but not stored. */
  won(member: MemberId, term: Term): void {
    const victory = `${member}/${term}`;
    this.assert(!this.#wonTerms.has(victory), 'I23', () => `${member} leads term ${term} a second time`);
    this.#wonTerms.add(victory);
  }

  /** I1, I4 and I11: a member leads its term with `log`. */
  elected({ self: member, term, configuration, configIndex, commitIndex }: CoreStatus, log: LogImage): void {
    if (configIndex <= commitIndex) this.#settled.set(term, configuration);
    const other = this.#leaders.get(term);
    if (other === member) return;
    this.assert(other === undefined, 'I1', () => `${member} and ${other} lead term ${term}`);
    const lacking = missing(configuration, (id) => id === member || this.#votes.get(`${id}/${term}`) === member);
    this.assert(lacking.length === 0, 'I11', () => `${member} leads ${term} without votes of ${lacking.join(' ')}`);
    this.#leaders.set(term, member);
    this.count('elections');
    let newest = this.#committed.length;
    // It need not have entries that later leaders committed, because its votes may have been delayed for long.
    while (newest > 0 && (this.#committed[newest - 1]?.inTerm ?? 0) >= term) newest -= 1;
    if (newest <= log.base.index) return;
    this.assert(
      log.chainAt(newest) === this.committedChain(newest),
      'I4',
      () => `${member} leads term ${term} without the committed entry ${newest}`,
    );
  }

  /** I11: `voter` requests or grants a vote for `candidate` in `term`. */
  voted(voter: MemberId, candidate: MemberId, term: Term): void {
    const ballot = `${voter}/${term}`;
    const other = this.#votes.get(ballot) ?? candidate;
    this.assert(other === candidate, 'I11', () => `${voter} votes for ${other} and ${candidate} in term ${term}`);
    this.#votes.set(ballot, candidate);
  }

  /**
   * I6 and I7: a member has the commit index of `status`. `former` is its previous configuration, because the step that
   * commits may also append the next configuration. A follower can be the first to commit, but only with the committed
   * configuration of its leader.
   */
  committed(status: CoreStatus, log: LogImage, former: Configuration): void {
    const { commitIndex, self } = status;
    if (commitIndex > this.#committed.length) {
      if (status.role === 'leader') this.#commit(status, log, former);
      else this.#commitAtFollower(status, log);
    }
    const chain = log.chainAt(commitIndex);
    this.assert(
      chain === undefined || chain === this.committedChain(commitIndex),
      'I7',
      () => `${self} commits another entry ${commitIndex}`,
    );
  }

  /** I5: the state machine of `member` has applied `entry`. `state` is the result, if it is known. */
  applied(member: MemberId, entry: Entry, state?: number): void {
    this.assert(entry.index <= this.#committed.length, 'I5', () => `${member} applies ${entry.index}, not committed`);
    const isSame = this.committedChain(entry.index) === entry.chain;
    this.assert(isSame, 'I5', () => `${member} applies another entry ${entry.index}`);
    if (state !== undefined) this.stateAt(member, entry.index, state);
  }

  /** I5: the state machine of `member` has this state at `index`. */
  stateAt(member: MemberId, index: LogIndex, state: number): void {
    const known = this.#states.get(index) ?? state;
    this.assert(known === state, 'I5', () => `${member}: another state at ${index}`);
    this.#states.set(index, state);
  }

  #commitAtFollower(status: CoreStatus, log: LogImage): void {
    const settled = this.#settled.get(status.term);
    this.assert(settled !== undefined, 'I6', () => `${status.self} commits ${status.commitIndex} without a leader`);
    const configuration = settled ?? status.configuration;
    this.count('commits by followers');
    this.#commit({ ...status, configuration }, log, configuration);
  }

  #commit({ commitIndex, configuration, term, self }: CoreStatus, log: LogImage, former: Configuration): void {
    const newest = log.at(commitIndex);
    this.assert(newest?.term === term, 'I6', () => `${self} commits ${commitIndex} of term ${newest?.term} in ${term}`);
    const isHeld = [configuration, former].some((one) => this.#lacking(one, commitIndex, newest?.chain).length === 0);
    this.assert(isHeld, 'I6', () => {
      const lacking = this.#lacking(configuration, commitIndex, newest?.chain);
      return `${self} commits ${commitIndex}, which is not durable on a quorum: ${lacking.join(' ')} lack it`;
    });
    for (let index = this.#committed.length + 1; index <= commitIndex; index += 1) {
      this.count('commits');
      this.#committed.push({ chain: log.chainAt(index) ?? Number.NaN, inTerm: term });
    }
  }

  /** The members without a durable copy of the entry, or an empty list if a quorum has it. */
  #lacking(configuration: Configuration, index: LogIndex, chain: Chain | undefined): readonly MemberId[] {
    return missing(configuration, (id) => this.#disks.get(id)?.chainAt(index) === chain);
  }
}

/** The members for which `holds` is false, or an empty list if it is true for a quorum. */
const missing = ({ voters, outgoing }: Configuration, holds: (id: MemberId) => boolean): readonly MemberId[] =>
  [voters, outgoing].flatMap((group) => {
    const lacking = group.filter(({ id }) => !holds(id)).map(({ id }) => id);
    return group.length > 0 && lacking.length * 2 >= group.length ? lacking : [];
  });
