import { assertRule } from '../violation.ts';
import { type ClusterHistory, describe } from './cluster-history.ts';
import type { FleetSimulation } from './fleet-simulation.ts';

/** How long after a loss the leader may still count on the lost member, in virtual milliseconds. */
const unnoticedMs = 5_000;

/** Checks the rules J5 and J10 of README.md. */
export class ClusterWatch {
  readonly #fleet: FleetSimulation;
  /** The cluster that was alone and viable at the last look. */
  #viable: ClusterHistory | undefined;

  constructor(fleet: FleetSimulation) {
    this.#fleet = fleet;
    fleet.watch(() => {
      this.#checkMajority(fleet.mountedClusters);
      assertRule(!fleet.isFounded || fleet.histories.length === 1, 'J10', () => 'a second cluster despite founded');
    });
  }

  #checkMajority(clusters: readonly ClusterHistory[]): void {
    const fleet = this.#fleet;
    const only = clusters.length === 1 ? clusters[0] : undefined;
    const wasViable = only === this.#viable;
    this.#viable = only !== undefined && fleet.isViable(only) ? only : undefined;
    if (only === undefined || !wasViable || this.#viable !== undefined) return;
    const text = `no majority of the voters has its data: ${only.configurations.map(describe).join(', then ')}`;
    fleet.journal.note(text);
    assertRule(fleet.now - fleet.lostAt < unnoticedMs, 'J5', () => `without a new loss, ${text}`);
  }
}
