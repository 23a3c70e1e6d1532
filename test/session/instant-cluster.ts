import type { SessionId } from '../../src/commands/index.ts';
import type { Runtime } from '../../src/node/index.ts';
import type { Table } from '../../src/table/index.ts';
import { SimulatedCluster, type SimulatedClusterOptions } from '../../src/testing/index.ts';

interface InstantOptions extends SimulatedClusterOptions {
  /** The speed of the clocks of all nodes. Default 1. */
  readonly clockRate?: number;
}

/** A ready `SimulatedCluster` whose disks and links take no time, so that the test decides about all delays. */
export class InstantCluster extends SimulatedCluster {
  /** The node that serves the sessions of the test: a follower, if there is one. */
  readonly node: Runtime;
  #table: Table | undefined;

  constructor(nodeIds: readonly string[], { clockRate = 1, ...options }: InstantOptions = {}) {
    super(nodeIds, options);
    this.linkMs = () => 0;
    this.writeMs = () => 0;
    this.observerOf = () => ({
      began: () => {},
      stepped: () => {},
      asked: () => {},
      installed: () => {},
      applied: (_entry, _events, table) => {
        this.#table = table;
      },
    });
    for (const nodeId of nodeIds) this.clockRates.set(nodeId, clockRate);
    this.startAll();
    const leader = this.untilReady();
    this.node = this.runtime(this.followers()[0] ?? leader);
  }

  /** The lock table of the node that applied an entry last. */
  get table(): Table {
    if (this.#table === undefined) throw new Error('no node has applied an entry');
    return this.#table;
  }

  /** Closes a session, although its process has not asked for that. */
  closeSession(session: SessionId): void {
    this.node.end(session, false);
    this.time.advance(0);
  }

  /** Stops the leader of three nodes. The next one has received no heartbeats, so each session gets a whole TTL. */
  changeLeader(): void {
    const former = this.untilReady();
    this.stop(former, 1_000, () => {});
    this.time.until(() => (this.leader() ?? former) !== former, 0, 'another node leads');
  }
}
