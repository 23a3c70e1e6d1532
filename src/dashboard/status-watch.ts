import type { NodeStatus } from '../gateway/index.ts';
import { type Clock, raceClock } from '../platform/index.ts';
import type { AsOf } from './answers.ts';
import { hasCode } from './error-codes.ts';
import type { Incidents } from './incidents.ts';
import type { KnownSessions } from './known-sessions.ts';
import { RefusedRequest } from './refusal.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** How often the leader is looked up while the page is closed, in milliseconds. */
const pollMs = 5_000;

/** After this many milliseconds the page is told that the cluster is silent, before it gives up on its own server. */
const answerMsMax = 2_000;

/** Records changes of the leader until the provider is closed, and knows as of when answers of the node are current. */
export class StatusWatch {
  /** Since when changes are recorded. */
  readonly startedAt: number;
  readonly #provider: WatchedProvider;
  readonly #clock: Clock;
  readonly #incidents: Incidents;
  readonly #sessions: KnownSessions;
  #leader: string | undefined;
  #formerLeader: string | undefined;
  /** The last time at which the node was seen to know a leader. Undefined if it never was. */
  #ledAt: number | undefined;
  /** The log entry that it had applied then. After a restart, or at another node, answers can be older. */
  #ledIndex = 0;
  /** By node id: a log entry that the member was seen to have. */
  readonly #stored = new Map<string, number>();
  #clusterId: string | undefined;
  #isClosed = false;
  /** The question that the provider has not answered yet. */
  #asked: Promise<NodeStatus> | undefined;

  constructor(provider: WatchedProvider, clock: Clock, incidents: Incidents, sessions: KnownSessions) {
    this.#provider = provider;
    this.#clock = clock;
    this.#incidents = incidents;
    this.#sessions = sessions;
    this.startedAt = clock.wall();
    this.#poll();
  }

  /** Resolves to the status of the node that serves the provider. Rejects soon if none answers. */
  async read(): Promise<NodeStatus> {
    this.#asked ??= this.#ask().finally(() => {
      this.#asked = undefined;
    });
    const status = await raceClock(this.#clock, answerMsMax, this.#asked);
    if (status === undefined) throw new RefusedRequest(503, 'the cluster does not answer');
    return status;
  }

  close(): void {
    this.#isClosed = true;
  }

  /** A log entry that each member was seen to have, by node id. A new leader knows nothing of those that are down. */
  get stored(): ReadonlyMap<string, number> {
    return this.#stored;
  }

  async #ask(): Promise<NodeStatus> {
    const status = await this.#provider.status();
    const { leader, clusterId } = status;
    if (clusterId !== undefined) this.#sessions.useCluster(clusterId);
    this.#noteStored(status);
    const now = this.#clock.wall();
    if (leader !== undefined) [this.#ledAt, this.#ledIndex] = [now, status.appliedIndex];
    if (leader !== this.#leader) {
      if (this.#formerLeader !== undefined) this.#incidents.leaderChanged(now, leader, this.#formerLeader);
      this.#leader = leader;
      this.#formerLeader = leader ?? this.#formerLeader;
    }
    return status;
  }

  /** For how long the node has been seen without a leader, in milliseconds; 0 if it knows one. */
  get leaderlessMs(): number {
    return this.#leader === undefined ? this.#clock.wall() - (this.#ledAt ?? this.startedAt) : 0;
  }

  /** Describes an answer that includes the log up to `index`. */
  asOf(index: number): AsOf {
    const ledAt = this.#ledAt === undefined || index < this.#ledIndex ? 'unknown' : Math.round(this.#ledAt);
    return {
      now: Math.round(this.#clock.wall()),
      index,
      staleSince: this.#leader === undefined ? ledAt : null,
    };
  }

  #noteStored({ clusterId, members, leader, commitIndex }: NodeStatus): void {
    for (const known of this.#stored.keys()) {
      if (clusterId !== this.#clusterId || !members.some(({ id }) => id === known)) this.#stored.delete(known);
    }
    this.#clusterId = clusterId;
    for (const { id, matchIndex = id === leader ? commitIndex : 0 } of members) {
      if (matchIndex > 0) this.#stored.set(id, matchIndex);
    }
  }

  /** The timer does not keep the process running. */
  #poll(): void {
    if (this.#isClosed) return;
    this.read().then(
      ({ role }) => {
        if (role !== 'stopped' && role !== 'failed') this.#clock.after(pollMs, () => this.#poll());
      },
      (error: unknown) => {
        if (!hasCode(error, 'SHUTTING_DOWN')) this.#clock.after(pollMs, () => this.#poll());
      },
    );
  }
}
