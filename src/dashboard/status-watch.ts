import type { NodeStatus } from '../gateway/index.ts';
import type { Clock } from '../platform/index.ts';
import type { AsOf } from './answers.ts';
import { hasCode } from './error-codes.ts';
import type { Incidents } from './incidents.ts';
import type { KnownSessions } from './known-sessions.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** How often the leader is looked up while the page is closed, in milliseconds. */
const pollMs = 5_000;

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

  constructor(provider: WatchedProvider, clock: Clock, incidents: Incidents, sessions: KnownSessions) {
    this.#provider = provider;
    this.#clock = clock;
    this.#incidents = incidents;
    this.#sessions = sessions;
    this.startedAt = clock.wall();
    this.#poll();
  }

  /** Resolves to the status of the node that serves the provider. */
  async read(): Promise<NodeStatus> {
    const status = await this.#provider.status();
    const { leader, clusterId } = status;
    if (clusterId !== undefined) this.#sessions.useCluster(clusterId);
    const now = this.#clock.wall();
    if (leader !== undefined) this.#ledAt = now;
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
    const ledAt = this.#ledAt === undefined ? 'unknown' : Math.round(this.#ledAt);
    return {
      now: Math.round(this.#clock.wall()),
      index,
      staleSince: this.#leader === undefined ? ledAt : null,
    };
  }

  /** The timer does not keep the process running. */
  #poll(): void {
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
