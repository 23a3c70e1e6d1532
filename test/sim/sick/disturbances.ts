import { RandomStream } from '../../../src/testing/index.ts';
import type { NodeSimulation } from '../nodes/node-simulation.ts';
import type { Journal } from '../world/journal.ts';
import type { DisturbanceKind } from './sick-conditions.ts';

/** The default of `closeTimeout`. */
const stopMs = 5_000;

/** How long the sick node is the only candidate, at most. */
const headStartMs = 2_500;

/** Causes elections and restarts beside a sick node. */
export class Disturbances {
  /** Nodes that are stopping or down. */
  readonly away: Set<string> = new Set();
  readonly #simulation: NodeSimulation;
  readonly #journal: Journal;
  readonly #stream: RandomStream;
  #favourite: string | undefined;

  constructor(simulation: NodeSimulation, journal: Journal) {
    const { cluster, conditions } = simulation;
    this.#simulation = simulation;
    this.#journal = journal;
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

  cause(kind: DisturbanceKind, sick: string): void {
    const { cluster, nodeIds } = this.#simulation;
    const anybody = this.#stream.pick(nodeIds);
    const leader = cluster.leader() ?? anybody;
    if (kind === 'transfers') return this.#transfer(leader, [sick, anybody].at(this.#stream.int(0, 2)));
    if (kind === 'stops') return this.#stop(this.#stream.pick([leader, leader, sick, anybody]));
    this.#crash(leader);
    if (kind === 'elections') return;
    this.#journal.note(sick, 'IS THE ONLY CANDIDATE');
    this.#favourite = sick;
    cluster.time.at(headStartMs, () => {
      this.#favourite = undefined;
    });
  }

  #transfer(leader: string, to: string | undefined): void {
    const { cluster } = this.#simulation;
    const runtime = cluster.runtime(leader);
    this.#journal.note(leader, `IS ASKED TO TRANSFER to ${to ?? 'anybody'}`);
    cluster
      .clock(leader)
      .deliver(() =>
        runtime.administer({ kind: 'transfer', term: runtime.status().term, to }, (outcome) =>
          this.#journal.note(leader, 'answers the transfer', outcome),
        ),
      );
  }

  #stop(nodeId: string): void {
    const { cluster } = this.#simulation;
    cluster.clock(nodeId).deliver(() => {
      this.#journal.note(nodeId, 'IS ASKED TO STOP');
      this.#simulation.count('stops');
      this.away.add(nodeId);
      cluster.retire(nodeId, stopMs);
      cluster.stop(nodeId, stopMs, () => {
        this.#simulation.forgetWorker(nodeId);
        this.#startLater(nodeId);
      });
    });
  }

  #crash(nodeId: string): void {
    this.#journal.note(nodeId, 'CRASHES');
    this.#simulation.count('crashes');
    this.away.add(nodeId);
    this.#simulation.kill(nodeId);
    this.#startLater(nodeId);
  }

  #startLater(nodeId: string): void {
    const { cluster } = this.#simulation;
    cluster.time.at(this.#stream.logUniform(200, 3_000), () => {
      this.#journal.note(nodeId, 'STARTS');
      this.away.delete(nodeId);
      if (!cluster.isAlive(nodeId)) this.#simulation.start(nodeId);
    });
  }
}
