import { type Configuration, type Member, type MemberId, memberId, nodeIdOf } from '../../../raft/index.ts';
import { type Failure, mayBeCutOff } from '../../gateway/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import type { Hello } from '../../transport/index.ts';
import { leaderlessMs, recentContactMs } from '../health/thresholds.ts';

export interface LostClusterDeps {
  readonly clock: Clock;
  /**
   * How long a majority must say that it has no data before the others give up theirs, in milliseconds. A disk that is mounted
   * late must not cost the last copies.
   */
  readonly graceMs: number;
  /** Undefined while this node is blank. */
  readonly membership: () =>
    | { readonly self: MemberId; readonly configuration: Configuration; readonly leader: MemberId | undefined }
    | undefined;
  readonly clusterId: () => string | undefined;
  /** Where a node may be, the most likely first. */
  readonly addressesOf: (nodeId: string) => readonly string[];
  /** `REMOVED`: the data of this node are of no more use. `WRONG_CLUSTER`: they may be, so they must be kept. */
  readonly lost: (failure: Failure) => void;
  /** Called again and again while there is no leader for long. */
  readonly leaderless: (text: string) => void;
}

const ifVotersAreEmpty =
  'If half of the voters or more have lost their data, starting them does not help: follow "The majority is lost" in ' +
  'docs/recovery/machines.md';

/** How often the members are looked at, in milliseconds. */
const pollMs = 500;

/** What the node with the name of a member was last: that member, one without data, or a member of another cluster. */
interface Seen {
  readonly as: MemberId | 'blank' | 'elsewhere';
  readonly at: number;
}

/**
 * Notices that the cluster of this node has no majority any more, because the nodes of most voters have come back with other
 * data. Founders then found a new cluster, and the members of the old one must not wait for ever.
 */
export class LostCluster {
  readonly #deps: LostClusterDeps;
  readonly #seen = new Map<string, Seen>();
  /** When a node of another cluster was met last, by address. */
  readonly #others = new Map<string, number>();
  /** How much of the wait is over; see `#count`. */
  #waitedMs = 0;
  /** When this member last knew a leader. */
  #ledAt: number;
  #timer: Timer | undefined;

  constructor(deps: LostClusterDeps) {
    this.#deps = deps;
    this.#ledAt = deps.clock.now();
    this.#schedulePoll();
  }

  /** The addresses of nodes of other clusters that this member has met lately. */
  get othersAt(): readonly string[] {
    const now = this.#deps.clock.now();
    for (const [address, at] of this.#others) if (now - at >= recentContactMs) this.#others.delete(address);
    return this.#deps.membership() === undefined ? [] : [...this.#others.keys()];
  }

  /** A node has introduced itself. */
  met({ nodeId, incarnation, clusterId, address }: Hello): void {
    const isElsewhere = clusterId !== undefined && clusterId !== this.#deps.clusterId();
    if (isElsewhere) this.#others.set(address, this.#deps.clock.now());
    const member = memberId(nodeId, incarnation);
    // A new member is blank until it hears of its admission.
    const isBlank = clusterId === undefined && !this.#isMember(member);
    this.#saw(nodeId, isElsewhere ? 'elsewhere' : isBlank ? 'blank' : member);
  }

  /** The node belongs to another cluster. */
  isElsewhere(nodeId: string): void {
    this.#saw(nodeId, 'elsewhere');
    const [address] = this.#deps.addressesOf(nodeId);
    if (address !== undefined) this.#others.set(address, this.#deps.clock.now());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #schedulePoll(): void {
    const { clock, lost, graceMs } = this.#deps;
    const scheduledAt = clock.now();
    this.#timer = clock.after(pollMs, () => {
      this.#watchLeader();
      const failure = this.#loss;
      // If this process was paused, it knows nothing of the time before its recent handshakes.
      this.#count(failure !== undefined, Math.min(clock.now() - scheduledAt, recentContactMs));
      const hasNoData = this.#deps.membership()?.configuration.voters.length === 0;
      const limitMs = hasNoData ? leaderlessMs.empty : graceMs;
      if (failure !== undefined && this.#waitedMs > limitMs) return lost(failure);
      this.#schedulePoll();
    });
  }

  /**
   * Only a leader shows that the majority is back. A blank voter that is merely silent takes back as much of the wait as its
   * silence lasts. So occasional pauses and restarts only delay the recovery, and after a long stop the wait begins anew.
   */
  #count(seemsLost: boolean, elapsedMs: number): void {
    if (this.#deps.membership()?.leader !== undefined) this.#waitedMs = 0;
    else this.#waitedMs = Math.max(0, this.#waitedMs + (seemsLost ? elapsedMs : -elapsedMs));
  }

  /**
   * Without a leader, an empty voter starts a node only if it may found a cluster. Others cannot say that they have lost
   * their disks, nor can those whose names never return. A person has to decide then.
   */
  #watchLeader(): void {
    const membership = this.#deps.membership();
    const { clock, leaderless } = this.#deps;
    const isOver = clock.now() - this.#ledAt >= leaderlessMs.logged;
    if (membership === undefined || membership.leader !== undefined || isOver) this.#ledAt = clock.now();
    if (membership === undefined || !isOver) return;
    const names = membership.configuration.voters.map(({ id }) => nodeIdOf(id)).join(', ');
    const finding = `no leader for ${leaderlessMs.logged / 1_000} s. The voters are ${names}`;
    leaderless(`${finding}: start those that are down. ${mayBeCutOff}. ${ifVotersAreEmpty}`);
  }

  #isMember(member: MemberId): boolean {
    const { voters = [], outgoing = [], learners = [] } = this.#deps.membership()?.configuration ?? {};
    return [voters, outgoing, learners].flat().some(({ id }) => id === member);
  }

  #saw(nodeId: string, as: Seen['as']): void {
    this.#seen.set(nodeId, { as, at: this.#deps.clock.now() });
  }

  get #loss(): Failure | undefined {
    const membership = this.#deps.membership();
    if (membership === undefined || membership.leader !== undefined) return undefined;
    const { voters, outgoing } = membership.configuration;
    if (voters.length === 0) {
      return { code: 'REMOVED', text: 'the cluster lost its leader before it sent any data to this new member' };
    }
    for (const members of [voters, outgoing]) {
      const gone = members.filter((member) => this.#isGone(member, membership.self));
      if (members.length === 0 || gone.length * 2 < members.length) continue;
      const names = gone.map(({ id }) => nodeIdOf(id));
      if (names.some((name) => this.#seen.get(name)?.as === 'elsewhere')) {
        const text = `the nodes ${names.join(', ')} belong to another cluster, so this one has no majority`;
        return { code: 'WRONG_CLUSTER', text: `${text}: to join theirs, start this node with an empty data directory` };
      }
      const text = `the nodes ${names.join(', ')} have lost their disks, so this cluster has no majority any more`;
      return {
        code: 'REMOVED',
        text: `${text}: save this disk with "holdfast backup FILE --data-dir DIR" before you start this node with an empty data directory`,
      };
    }
    return undefined;
  }

  #isGone({ id }: Member, self: MemberId): boolean {
    const nodeId = nodeIdOf(id);
    if (nodeId === nodeIdOf(self)) return id !== self;
    const seen = this.#seen.get(nodeId);
    // A node that was stopped may come back with its data.
    return seen !== undefined && seen.as !== id && this.#deps.clock.now() - seen.at < recentContactMs;
  }
}
