import { type Configuration, type Entry, type Member, nodeIdOf } from '../../../raft/index.ts';
import { type TableEvent, tokensPerSecond } from '../../../src/commands/index.ts';
import type { Hold } from '../../../src/session/holds/hold.ts';
import { type Holder as AnyHolder, Holders } from '../holders.ts';
import { Violation } from '../violation.ts';
import type { Journal } from '../world/journal.ts';
import { describe } from './cluster-history.ts';
import type { LockUser } from './lock-worker.ts';

interface KnownCluster {
  /** The highest index of a grant that any node has applied. */
  index: number;
  lastToken: number;
}

interface Holder extends AnyHolder {
  readonly user: LockUser;
  readonly hold: Hold;
  readonly clusterId: string;
}

const shown = ({ user, hold, clusterId }: Holder): string =>
  `${user.name} has ${hold.name} with ${hold.token} from ${clusterId.slice(0, 4)}`;

const pairOf = (one: string, other: string): string => [one, other].sort().join();

/** Checks the safety rules J1 to J4 of README.md, over all clusters of a fleet and all holders. */
export class FleetOracle {
  readonly #founders: ReadonlySet<string>;
  readonly #journal: Journal;
  /** In the order of their first grants. */
  readonly #clusters = new Map<string, KnownCluster>();
  #grantedLast: string | undefined;
  readonly #holders = new Holders<Holder>();
  /** The last holder that could rely on its hold, by cluster and lock. */
  readonly #lastHolders = new Map<string, Holder>();
  readonly #excusedPairs = new Set<string>();
  /** When the last lock was granted, and the longest time without, in virtual milliseconds. */
  grantedAt = 0;
  longestGapMs = 0;
  grants = 0;
  /** Disks of a former cluster have come back, so it may resume. Only J2 ends with that. */
  hasOldDisks = false;

  constructor(founders: readonly string[], journal: Journal) {
    this.#founders = new Set(founders);
    this.#journal = journal;
  }

  /** The clusters that have granted locks. */
  get clusterIds(): readonly string[] {
    return [...this.#clusters.keys()];
  }

  /** An exception of docs/guarantees.md applies to these two clusters. Each is still checked alone, and against all others. */
  excuse(one: string, other: string, why: string): void {
    if (one === other || this.#excusedPairs.has(pairOf(one, other))) return;
    this.#excusedPairs.add(pairOf(one, other));
    this.#journal.count('exceptions of the guarantees', `${one.slice(0, 4)} and ${other.slice(0, 4)}: ${why}`);
  }

  areUnrelated(one: string, other: string): boolean {
    return this.#excusedPairs.has(pairOf(one, other));
  }

  granted(user: LockUser, hold: Hold, now: number): void {
    this.grants += 1;
    this.#journal.count('grants');
    this.longestGapMs = Math.max(this.longestGapMs, now - this.grantedAt);
    this.grantedAt = now;
    const { name, token } = hold;
    const isReliedOn = (): boolean => user.isAlive && hold.isHeld;
    const holder = { user, hold, clusterId: user.clusterId ?? '', name, token, share: 1, isReliedOn };
    this.#holders.forget(name, (other) => !other.isReliedOn());
    const conflict = this.#holders.add(holder, (other) => !this.#isExcused(holder, other));
    if (conflict !== undefined) this.#fail('J1', `${shown(holder)}, and ${conflict}`);
    if (!hold.isHeld) return;
    this.#checkToken(holder);
  }

  /** A node of this cluster has executed an entry. */
  applied(clusterId: string | undefined, { index }: Entry, events: readonly TableEvent[]): void {
    const tokens = events.flatMap((event) => (event.kind === 'granted' ? [event.token] : []));
    const [first] = tokens;
    if (clusterId === undefined || first === undefined) return;
    const known = this.#clusters.get(clusterId);
    if (known !== undefined && index <= known.index) return;
    if (known === undefined) this.#began(clusterId);
    else this.#wentOn(clusterId, first - known.lastToken);
    this.#clusters.set(clusterId, { index, lastToken: Math.max(...tokens) });
    this.#grantedLast = clusterId;
  }

  /** A node has this configuration. */
  configured(configuration: Configuration): void {
    for (const voters of [configuration.voters, configuration.outgoing]) {
      const others = voters.filter((voter) => !this.#isFounder(voter));
      if (others.length * 2 > voters.length) {
        this.#fail('J4', `${others.length} of ${voters.length} voters are no founders: ${describe(configuration)}`);
      }
    }
  }

  #began(clusterId: string): void {
    if (this.#clusters.size > 0) this.#journal.count('second clusters', `${clusterId.slice(0, 4)} grants`);
  }

  #wentOn(clusterId: string, step: number): void {
    const short = clusterId.slice(0, 4);
    if (step <= 0) this.#fail('J3', `the tokens of ${short} fall by ${-step}`);
    if (step > tokensPerSecond / 2) this.#journal.count('return waits', `the tokens of ${short} jump`);
    if (clusterId === this.#grantedLast) return;
    if (!this.hasOldDisks) this.#fail('J2', `${short} grants after ${this.#grantedLast?.slice(0, 4)} has begun to`);
    if (this.#excusedPairs.size === 0) this.#journal.count('former clusters resumed', short);
  }

  /** In one cluster, holders of different locks may learn of their grants in any order. Clusters must not overlap at all. */
  #checkToken(holder: Holder): void {
    const { hold, clusterId } = holder;
    for (const earlier of this.#lastHolders.values()) {
      const isOrdered = earlier.clusterId === clusterId ? earlier.hold.name === hold.name : true;
      if (!isOrdered || hold.token > earlier.hold.token || this.#isExcused(holder, earlier)) continue;
      this.#fail('J3', `${shown(holder)}, after ${shown(earlier)}`);
    }
    this.#lastHolders.set(`${clusterId} ${hold.name}`, holder);
  }

  #isExcused(one: Holder, other: Holder): boolean {
    return this.areUnrelated(one.clusterId, other.clusterId);
  }

  #isFounder({ id }: Member): boolean {
    return this.#founders.has(nodeIdOf(id));
  }

  #fail(rule: string, text: string): void {
    this.#journal.fail(new Violation(rule, text));
  }
}
