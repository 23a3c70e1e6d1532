import type { Runtime } from '../../../src/node/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from '../nodes/node-simulation.ts';
import type { DisturbanceKind } from './sick-conditions.ts';

/** The default of `closeTimeout`. */
export const stopMs = 5_000;

/** How long the sick node is the only candidate, at most. */
const headStartMs = 2_500;

/** Causes elections and restarts beside a sick node. */
export class Disturbances {
  /** Nodes that are stopping or down. */
  readonly away: Set<string> = new Set();
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  /** The runs of nodes that were told to stop. */
  readonly #stopped = new Set<Runtime>();
  #favourite: string | undefined;

  constructor(simulation: NodeSimulation) {
    const { cluster, conditions } = simulation;
    this.#simulation = simulation;
    simulation.stopMs = stopMs;
    this.#stream = new RandomStream(conditions.seed, 'disturbances');
    const { arrivals } = cluster;
    cluster.arrivals = (from, to, packet) => {
      const isRival = this.isRigged && from !== this.#favourite;
      return isRival && packet?.kind === 'raft' && packet.message.kind === 'pre-vote' ? [] : arrivals(from, to, packet);
    };
  }

  /** Whether healthy nodes are kept from campaigning. */
  get isRigged(): boolean {
    return this.#favourite !== undefined;
  }

  /** Unlike `away`, this ends if a crash loop starts the node again in the middle of its stop. */
  isStopping(nodeId: string): boolean {
    return this.#stopped.has(this.#simulation.cluster.runtime(nodeId));
  }

  cause(kind: DisturbanceKind, sick: string): void {
    const { cluster, nodeIds, faults, journal } = this.#simulation;
    const anybody = this.#stream.pick(nodeIds);
    const leader = cluster.leader() ?? anybody;
    if (kind === 'transfers') return faults.transfer(leader, [sick, anybody].at(this.#stream.int(0, 2)));
    if (kind === 'stops') return this.#stop(this.#stream.pick([leader, leader, sick, anybody]));
    this.away.add(leader);
    const downMs = this.#planReturn(leader);
    faults.crash(leader, () => downMs);
    if (kind === 'elections') return;
    journal.note(sick, 'IS THE ONLY CANDIDATE');
    this.#favourite = sick;
    cluster.time.at(headStartMs, () => {
      this.#favourite = undefined;
    });
  }

  #stop(nodeId: string): void {
    const { cluster, faults } = this.#simulation;
    cluster.clock(nodeId).deliver(() => {
      this.away.add(nodeId);
      this.#stopped.add(cluster.runtime(nodeId));
      faults.stop(nodeId, () => this.#planReturn(nodeId));
    });
  }

  /** Returns for how long the node stays down. */
  #planReturn(nodeId: string): number {
    const ms = this.#stream.logUniform(200, 3_000);
    this.#simulation.time.at(ms, () => this.away.delete(nodeId));
    return ms;
  }
}
