import { type CoreStatus, type Entry, type Member, nodeIdOf } from '../../../raft/index.ts';
import type { TableEvent } from '../../../src/commands/index.ts';
import type { Observer } from '../../../src/node/index.ts';
import type { Hold } from '../../../src/session/hold.ts';
import { Violation } from '../violation.ts';
import type { FleetProcess } from './fleet-process.ts';

interface KnownCluster {
  /** The highest index of a grant that any node has applied. */
  index: number;
  lastToken: number;
}

interface Holder {
  readonly process: FleetProcess;
  readonly hold: Hold;
}

/**
 * Checks a fleet. F1: two holders never rely on the same lock, also not in two clusters. F2: once a new cluster grants, the
 * former one grants nothing more. F3: tokens rise over all clusters. F4: voters that are no founders stay a minority. F2
 * ends when disks of a former cluster come back, because that can then go on.
 */
export class FleetOracle {
  readonly #founders: ReadonlySet<string>;
  /** In the order of their first grants. */
  readonly #clusters = new Map<string, KnownCluster>();
  readonly #holders = new Map<string, Holder[]>();
  /** The last token that a holder could rely on, by lock. */
  readonly #tokens = new Map<string, number>();
  violation: Violation | undefined;
  /** When the last lock was granted, and the longest time without, in virtual milliseconds. */
  grantedAt = 0;
  longestGapMs = 0;
  grants = 0;
  /** Disks of a former cluster have come back. */
  hasOldDisks = false;

  constructor(founders: readonly string[]) {
    this.#founders = new Set(founders);
  }

  /** The clusters that have granted locks. */
  get clusterIds(): readonly string[] {
    return [...this.#clusters.keys()];
  }

  observer(clusterId: () => string | undefined): Observer {
    return {
      began: () => {},
      stepped: () => {},
      installed: () => {},
      asked: (_, status) => this.#checkVoters(status),
      applied: (entry, events) => this.#applied(clusterId(), entry, events),
    };
  }

  granted(process: FleetProcess, hold: Hold, now: number): void {
    this.grants += 1;
    this.longestGapMs = Math.max(this.longestGapMs, now - this.grantedAt);
    this.grantedAt = now;
    const holders = (this.#holders.get(hold.name) ?? []).filter((other) => other.process.isAlive && other.hold.isHeld);
    this.#holders.set(hold.name, [...holders, { process, hold }]);
    const [other] = holders;
    if (!hold.isHeld) return;
    const last = this.#tokens.get(hold.name) ?? 0;
    this.#tokens.set(hold.name, hold.token);
    if (hold.token <= last) this.#fail('F3', `${process.name} has ${hold.name} with ${hold.token}, after ${last}`);
    if (other === undefined) return;
    this.#fail(
      'F1',
      `${process.name} has ${hold.name} with ${hold.token}, ${other.process.name} with ${other.hold.token}`,
    );
  }

  #applied(clusterId: string | undefined, entry: Entry, events: readonly TableEvent[]): void {
    const tokens = events.flatMap((event) => (event.kind === 'granted' ? [event.token] : []));
    const [first] = tokens;
    if (clusterId === undefined || first === undefined) return;
    if (this.hasOldDisks) {
      if (!this.#clusters.has(clusterId)) this.#clusters.set(clusterId, { index: entry.index, lastToken: first });
      return;
    }
    const known = this.#clusters.get(clusterId);
    const newest = this.#clusters.get(this.clusterIds.at(-1) ?? '');
    if (known === undefined) {
      if (first <= (newest?.lastToken ?? 0)) this.#fail('F3', `token ${first} comes after ${newest?.lastToken}`);
      this.#clusters.set(clusterId, { index: entry.index, lastToken: Math.max(...tokens) });
      return;
    }
    if (entry.index <= known.index) return;
    if (known !== newest) this.#fail('F2', `${clusterId} grants beside ${this.clusterIds.at(-1)}`);
    known.index = entry.index;
    known.lastToken = Math.max(known.lastToken, ...tokens);
  }

  #checkVoters({ configuration }: CoreStatus): void {
    for (const voters of [configuration.voters, configuration.outgoing]) {
      const others = voters.filter((voter) => !this.#isFounder(voter));
      if (others.length * 2 > voters.length) {
        this.#fail('F4', `${others.length} of ${voters.length} voters are no founders`);
      }
    }
  }

  #isFounder({ id }: Member): boolean {
    return this.#founders.has(nodeIdOf(id));
  }

  #fail(rule: string, text: string): void {
    this.violation ??= new Violation(rule, text);
  }
}
