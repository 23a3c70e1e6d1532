import type { Failure } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { ClusterSearch } from './cluster-search.ts';
import { clusterIn, type FleetCluster } from './fleet-cluster.ts';
import type { LocalNode } from './local-node.ts';
import { replacedBy, successorOf } from './own-data.ts';

interface RivalWatchDeps {
  readonly clock: Clock;
  readonly search: ClusterSearch;
}

/** The pause between two searches for another cluster, while nodes of one are met, in milliseconds. */
const compareMs = 1_000;

/** Two clusters of one fleet can grant the same lock. Notices when the node of this process belongs to the one that must stop. */
export class RivalWatch {
  readonly #deps: RivalWatchDeps;
  #own: FleetCluster | undefined;
  #compareAt = 0;

  constructor(deps: RivalWatchDeps) {
    this.#deps = deps;
  }

  /** The cluster of the last node that had to stop, as that described it. */
  get own(): FleetCluster | undefined {
    return this.#own;
  }

  /** Asks the other clusters that the node has met, and those in `known`. Calls `stop` if one of them has precedence. */
  compare(node: LocalNode, known: readonly FleetCluster[], stop: (failure: Failure) => void): void {
    const { clock, search } = this.#deps;
    if (clock.now() < this.#compareAt || node.runtime.otherClustersAt.length + known.length === 0) return;
    const own = clusterIn(node.status());
    if (own === undefined) return;
    const others = known.flatMap(({ clusterId, endpoints }) => (clusterId === own.clusterId ? [] : endpoints));
    const addresses = [...node.runtime.otherClustersAt, ...others];
    if (addresses.length === 0) return;
    this.#compareAt = Number.POSITIVE_INFINITY;
    const precedesOwn = (cluster: FleetCluster): boolean => successorOf(own, [cluster]) !== undefined;
    search.rivalsOf(own, addresses, precedesOwn, (found) => {
      this.#compareAt = clock.now() + compareMs;
      // A new cluster may have recorded its founders meanwhile.
      const present = clusterIn(node.status()) ?? own;
      const successor = successorOf(present, found);
      if (successor === undefined) return;
      this.#own = present;
      search.remember(successor.endpoints);
      stop({ code: node.runtime.isUnused ? 'REMOVED' : 'WRONG_CLUSTER', text: replacedBy(successor) });
    });
  }
}
