import { type Configuration, type ConfigurationAt, isVoter, type Member } from './config.ts';
import { decodeConfiguration } from './config-codec.ts';
import { invariant, violation } from './invariant.ts';
import { mayFollow } from './membership-change.ts';
import type { Entry, LogIndex, MemberId } from './types.ts';

const votersOf = ({ configuration: { voters, outgoing } }: ConfigurationAt): ReadonlySet<MemberId> =>
  new Set([...voters, ...outgoing].map(({ id }) => id));

function isMember({ voters, outgoing, learners }: Configuration, id: MemberId): boolean {
  const same = (member: Member): boolean => member.id === id;
  return voters.some(same) || outgoing.some(same) || learners.some(same);
}

/**
 * Determines the configuration in force: the last one in the log, committed or not (dissertation, 4.1). Its state
 * follows only from the checkpoint and the entries after it.
 */
export class Membership {
  /**
   * The configurations by rising index. It is never empty: the first one covers everything before it and is never
   * truncated.
   */
  #history: ConfigurationAt[];
  /** The configuration in force. It is always the last one of `#history`. */
  #effective: ConfigurationAt;
  /** The voters and outgoing voters of `#effective`, with which it is always replaced. A leader asks in each turn. */
  #voters: ReadonlySet<MemberId>;

  constructor(checkpoint: ConfigurationAt) {
    this.#history = [checkpoint];
    this.#effective = checkpoint;
    this.#voters = votersOf(checkpoint);
  }

  /** The configuration in force, and the index of its entry. */
  get effective(): ConfigurationAt {
    return this.#effective;
  }

  get configuration(): Configuration {
    return this.#effective.configuration;
  }

  /** The configuration in force at `index`, which must not lie before the compacted part of the log. */
  at(index: LogIndex): ConfigurationAt {
    return (
      this.#history.findLast((each) => each.index <= index) ?? violation(`no configuration is known as of ${index}`)
    );
  }

  /** Whether `id` is a member, as a voter, outgoing voter or learner. */
  knows(id: MemberId): boolean {
    return this.#voters.has(id) || isMember(this.configuration, id);
  }

  /** Whether `id` is a member, or was one in the checkpoint or in an entry after it. */
  hasKnown(id: MemberId): boolean {
    return this.#history.some(({ configuration }) => isMember(configuration, id));
  }

  isVoter(id: MemberId): boolean {
    return this.#voters.has(id);
  }

  /**
   * Whether `id` may campaign, given the commit index. Voters may, and so may voters that an uncommitted configuration
   * removes: if only they have the entry of that configuration, no other member can win an election (dissertation,
   * 4.2.2).
   */
  mayLead(id: MemberId, commit: LogIndex): boolean {
    if (this.isVoter(id)) return true;
    const former = this.#effective.index > commit ? this.#history.at(-2) : undefined;
    return former !== undefined && isVoter(former.configuration, id);
  }

  /** A configuration is in force as soon as it is in the log. */
  appended(entry: Entry): void {
    if (entry.kind !== 'configuration') return;
    invariant(entry.index > this.#effective.index, `configuration ${entry.index} comes after ${this.#effective.index}`);
    const configuration = decodeConfiguration(entry.payload);
    invariant(mayFollow(this.configuration, configuration), `configuration ${entry.index} changes voters in one step`);
    this.#history.push({ index: entry.index, configuration });
    this.#settle();
  }

  /** Entries from `index` on were removed, so the last configuration before them is in force again. */
  truncated(index: LogIndex): void {
    while (this.#history.length > 1 && this.#effective.index >= index) {
      this.#history.pop();
      this.#settle();
    }
    invariant(this.#effective.index < index, `no configuration is left before ${index}`);
  }

  /** Entries up to `index` were compacted. The configuration in force at `index` becomes the first one. */
  compacted(index: LogIndex): void {
    let superseded = 0;
    while ((this.#history[superseded + 1]?.index ?? Number.POSITIVE_INFINITY) <= index) superseded += 1;
    this.#history.splice(0, superseded);
  }

  /** A snapshot replaced the log up to `index`. Later configurations stay only if the log after the snapshot stays. */
  installed(snapshot: ConfigurationAt, index: LogIndex, keepsSuffix: boolean): void {
    const after = keepsSuffix ? this.#history.filter((each) => each.index > index) : [];
    this.#history = [snapshot, ...after];
    this.#settle();
  }

  #settle(): void {
    this.#effective = this.#history.at(-1) ?? violation('no configuration is left');
    this.#voters = votersOf(this.#effective);
  }
}
