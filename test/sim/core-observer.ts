import {
  type ChainOf,
  type CoreStatus,
  durableNotice,
  type Entry,
  type LogWrite,
  type Message,
  type Restored,
} from '../../raft/index.ts';
import { chainOf as toyChain } from './digest.ts';
import type { InvariantChecker } from './invariant-checker.ts';
import { LogImage } from './log-image.ts';

export interface CoreObserverOptions {
  /** The data that the disk would have after a power loss at this moment. */
  readonly disk: LogImage;
  readonly status: CoreStatus;
  readonly restored: Restored;
  /** The hash chain of the simulator by default. Whole nodes use the real one. */
  readonly chainOf?: ChainOf;
}

/**
 * Observes one core during one run of its process. Checks that values which must not fall do not fall, and that a
 * message leaves only after the data it promises is durable.
 */
export class CoreObserver {
  readonly #checker: InvariantChecker;
  readonly #disk: LogImage;
  /** The log as the core knows it, with all requested writes. */
  readonly #log: LogImage;
  #status: CoreStatus;
  /** The latest status that was seen, also within a turn. */
  #latest: CoreStatus;
  #delivered: number;
  /** The index of a snapshot that was written but is not yet installed in the state machine, or 0. */
  #installing = 0;

  constructor(checker: InvariantChecker, { disk, status, restored, chainOf = toyChain }: CoreObserverOptions) {
    this.#checker = checker;
    this.#disk = disk;
    this.#log = new LogImage(restored, chainOf);
    this.#status = status;
    this.#latest = status;
    this.#delivered = restored.checkpoint.position.index;
  }

  get log(): LogImage {
    return this.#log;
  }

  /**
   * The core processed one input. Entries that it was the first to commit are checked here, because its term may
   * change later in the same turn.
   */
  stepped(status: CoreStatus): void {
    this.#checkRole(status);
    const { commitIndex, configuration } = this.#status;
    const known = status.role === 'leader' ? commitIndex : this.#checker.committedIndex;
    if (status.commitIndex > known) this.#checker.committed(status, this.#log, configuration);
  }

  /** The core requested `write`, and has `status` after that. */
  effectsTaken(status: CoreStatus, write: LogWrite | undefined): void {
    const former = this.#status;
    if (write !== undefined) this.#wrote(write, status);
    this.#checkRole(status);
    this.#checkProgress(former, status);
    this.#checkLog(status);
    if (status.role === 'leader') {
      this.#checker.elected(status, this.#log);
      this.#checkLeader(former, status);
    }
    if (status.commitIndex !== former.commitIndex || status.role !== former.role) {
      this.#checker.committed(status, this.#log, former.configuration);
    }
    this.#status = status;
  }

  /** The core passes `entries` to the state machine. */
  applying(entries: readonly Entry[]): void {
    for (const { index } of entries) {
      const expected = this.#delivered + 1;
      this.#checker.assert(index === expected, 'I12', () => `${this.#who} applies ${index}, not ${expected}`);
      this.#delivered = index;
    }
  }

  /** A snapshot at `index` replaced the state machine. */
  installed(index: number): void {
    this.#delivered = index;
    this.#installing = 0;
  }

  /** Checks I11, I16, I21 and I22 for a message that is sent. */
  sending(message: Message): void {
    const log = this.#disk;
    const { hardState } = log;
    const checker = this.#checker;
    const hasValidSender = message.from === this.#who && message.to !== this.#who;
    checker.assert(hasValidSender, 'I22', () => `${this.#who} sends as ${message.from} to ${message.to}`);
    // These promise nothing that a crash could break.
    if (message.kind !== 'pre-vote' && message.kind !== 'pre-vote-reply' && message.kind !== 'heartbeat-reply') {
      const isDurable = hardState.term >= message.term;
      checker.assert(isDurable, 'I16', () => `${this.#who} acts in term ${message.term}, durable is ${hardState.term}`);
    }
    if (message.kind === 'vote') {
      this.#checkVote(message.term, this.#who);
    } else if (message.kind === 'vote-reply' && message.granted) {
      this.#checkVote(message.term, message.to);
    } else if (message.kind === 'append-reply' && message.accepted) {
      const { match } = message;
      const isDurable = log.last.index >= match;
      checker.assert(isDurable, 'I16', () => `${this.#who} acknowledges ${match}, durable is ${log.last.index}`);
    } else if (message.kind === 'append') {
      this.#checkAppend(message.prevIndex, message.prevTerm, message.entries);
      const isDurable = message.request !== durableNotice || log.last.index >= message.prevIndex;
      checker.assert(
        isDurable,
        'I16',
        () => `${this.#who} announces ${message.prevIndex}, durable is ${log.last.index}`,
      );
    }
  }

  get #who(): string {
    return this.#status.self;
  }

  #wrote(write: LogWrite, status: CoreStatus): void {
    const checker = this.#checker;
    if (write.truncateFrom !== undefined) {
      checker.count('truncations');
      const leads = this.#status.role === 'leader' && status.role === 'leader' && this.#status.term === status.term;
      checker.assert(!leads, 'I2', () => `${this.#who} truncates its log at ${write.truncateFrom} while it leads`);
      checker.assert(
        write.truncateFrom > this.#status.commitIndex,
        'I7',
        () => `${this.#who} truncates its own commits`,
      );
      const term = Math.max(this.#status.term, write.entries[0]?.term ?? status.term);
      for (let index = this.#log.last.index; index >= write.truncateFrom && index > this.#log.base.index; index -= 1) {
        const entry = this.#log.entries[index - this.#log.base.index - 1];
        if (entry !== undefined) checker.truncated(this.#who, entry, term);
        if (entry?.kind === 'configuration') checker.count('truncated configurations');
      }
    }
    this.#log.write(write);
    if (write.install !== undefined) this.#installing = write.install.snapshot.position.index;
    if (write.install?.keepsSuffix === true) checker.count('snapshots that keep a suffix');
    for (const entry of write.entries) checker.stored(this.#who, entry);
    const { hardState } = write;
    if (hardState !== undefined) {
      const isCurrent = hardState.term <= status.term;
      checker.assert(isCurrent, 'I10', () => `${this.#who} writes term ${hardState.term}, has ${status.term}`);
    }
  }

  #checkRole(status: CoreStatus): void {
    const roleInTerm = this.#latest.term === status.term ? this.#latest.role : undefined;
    this.#latest = status;
    if (status.role !== 'leader' || roleInTerm === 'leader') return;
    if (roleInTerm === 'pre-candidate') this.#checker.count('elections won by a late vote');
    this.#checker.won(status.self, status.term);
  }

  #checkProgress(former: CoreStatus, status: CoreStatus): void {
    const checker = this.#checker;
    for (const [rule, name] of risingOnly) {
      const rises = status[name] >= former[name];
      checker.assert(rises, rule, () => `${this.#who}: ${name} falls from ${former[name]} to ${status[name]}`);
    }
    const { firstIndex, appliedIndex, commitIndex, lastIndex } = status;
    const covered = Math.max(appliedIndex, this.#installing);
    const isOrdered = firstIndex - 1 <= covered && appliedIndex <= commitIndex && commitIndex <= lastIndex;
    checker.assert(
      isOrdered,
      'I12',
      () => `${this.#who}: first ${firstIndex}, applied ${appliedIndex}, commit ${commitIndex}, last ${lastIndex}`,
    );
  }

  #checkLog(status: CoreStatus): void {
    const checker = this.#checker;
    const log = this.#log;
    const { lastIndex, durableIndex, configIndex } = status;
    checker.assert(
      lastIndex === log.last.index,
      'I16',
      () => `${this.#who}: last ${lastIndex}, wrote ${log.last.index}`,
    );
    checker.assert(
      configIndex === log.configIndex,
      'I15',
      () => `${this.#who}: config ${configIndex}, log says ${log.configIndex}`,
    );
    if (durableIndex === this.#status.durableIndex) return;
    const durable = this.#disk.chainAt(durableIndex);
    // Entries below the base of either log are covered by a checkpoint.
    const isBelow = durableIndex < log.base.index || durableIndex < this.#disk.base.index;
    checker.assert(
      isBelow || durable === log.chainAt(durableIndex),
      'I14',
      () => `${this.#who} takes ${durableIndex} for durable, the disk has ${this.#disk.last.index}`,
    );
  }

  #checkLeader(former: CoreStatus, status: CoreStatus): void {
    const checker = this.#checker;
    // A new leader may not know yet which entries are committed.
    const open = this.#log.configurationsAbove(Math.max(status.commitIndex, checker.committedIndex));
    checker.assert(open <= 1, 'I15', () => `${this.#who} leads with ${open} uncommitted configurations`);
    const isSameTerm = former.role === 'leader' && former.term === status.term;
    for (const { id, match, mode } of status.progress) {
      const isPossible = match <= status.lastIndex;
      checker.assert(isPossible, 'I13', () => `${this.#who}: match ${match} of ${id} above the last entry`);
      if (!isSameTerm || former.configIndex !== status.configIndex) continue;
      const before = former.progress.find((peer) => peer.id === id)?.match ?? 0;
      checker.assert(
        match >= before,
        'I13',
        () => `${this.#who}: match of ${id} (${mode}) falls from ${before} to ${match}`,
      );
    }
  }

  #checkVote(term: number, candidate: string): void {
    const { hardState } = this.#disk;
    const isDurable = hardState.term > term || (hardState.term === term && hardState.votedFor === candidate);
    this.#checker.assert(isDurable, 'I16', () => `${this.#who} votes for ${candidate} in ${term} before it is durable`);
    this.#checker.voted(this.#who, candidate, term);
  }

  #checkAppend(prevIndex: number, prevTerm: number, entries: readonly Entry[]): void {
    let last = { index: prevIndex, term: prevTerm };
    for (const entry of entries) {
      const follows = entry.index === last.index + 1 && entry.term >= last.term;
      const before = last;
      const came = () => `${this.#who} appends ${entry.index}/${entry.term} after ${before.index}/${before.term}`;
      this.#checker.assert(follows, 'I21', came);
      last = entry;
    }
  }
}

const risingOnly = [
  ['I10', 'term'],
  ['I12', 'commitIndex'],
  ['I12', 'appliedIndex'],
  ['I12', 'firstIndex'],
] as const;
