import type { FleetConnection } from '../../client/index.ts';
import { backoffMs, type Clock, jittered, type Logger, type Random } from '../../platform/index.ts';
import type { ClusterSearch, SearchResult } from './cluster-search.ts';
import type { FleetCluster } from './fleet-cluster.ts';

interface ClusterFollowerDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly connection: FleetConnection;
  readonly search: ClusterSearch;
}

/** The pause between two searches for the cluster. It doubles with each one in vain. */
const searchPause = { minMs: 300, maxMs: 5_000 } as const;

/** After this many searches without a result, the former cluster counts as lost. */
const searchesMax = 3;

/** Finds the cluster of the fleet, and connects the process to the nodes of others. */
export class ClusterFollower {
  readonly #deps: ClusterFollowerDeps;
  readonly #isServedHere: () => boolean;
  #cluster: FleetCluster | undefined;
  #lastSearch: SearchResult | undefined;
  #isSearching = false;
  #searchAt = 0;
  #searches = 0;
  #isClosed = false;

  /** `isServedHere`: whether the node of this process can serve, so that no other is needed. */
  constructor(deps: ClusterFollowerDeps, isServedHere: () => boolean) {
    this.#deps = deps;
    this.#isServedHere = isServedHere;
  }

  /** The cluster that was found last. Undefined if there is none, or if it counts as lost. */
  get cluster(): FleetCluster | undefined {
    return this.#cluster;
  }

  get lastSearch(): SearchResult | undefined {
    return this.#lastSearch;
  }

  /** The members of the cluster, as far as this process knows them. */
  get members(): FleetCluster['members'] {
    return this.#deps.connection.gateway.view?.members ?? this.#cluster?.members ?? [];
  }

  /** Whether a node of another process serves this one. */
  get isServed(): boolean {
    return this.#cluster !== undefined && this.#deps.connection.gateway.outage === undefined;
  }

  /**
   * Searches if that is due. A process that is served does so only if it has data of another cluster, and no result by which to
   * judge them. `ownCluster`: the id in its data, if it has any.
   */
  follow(ownCluster: string | undefined, searched: (result: SearchResult) => void): void {
    const { clock, search } = this.#deps;
    const hasOtherData = ownCluster !== undefined && ownCluster !== this.#cluster?.clusterId;
    const isNeeded = !this.isServed || (hasOtherData && this.#lastSearch === undefined);
    if (!isNeeded || this.#isSearching || clock.now() < this.#searchAt) return;
    this.#isSearching = true;
    const isOwn = (cluster: FleetCluster): boolean =>
      ownCluster === undefined ? search.isOurs(cluster) : cluster.clusterId === ownCluster;
    search.run(
      (cluster) => cluster.hasLeader && isOwn(cluster),
      (result) => {
        this.#isSearching = false;
        if (this.#isClosed) return;
        this.#found(result);
        searched(result);
      },
    );
  }

  /** The next search begins at once, as when the node of this process has stopped. If that has served, the cluster may be another one. */
  searchAgain(hasServed: boolean): void {
    if (hasServed) this.#cluster = undefined;
    this.#lastSearch = undefined;
    this.#searchAt = 0;
  }

  close(): void {
    this.#isClosed = true;
  }

  #found(result: SearchResult): void {
    const { clock, logger, random } = this.#deps;
    const { cluster, foreign } = result;
    if (foreign !== undefined && foreign.text !== this.#lastSearch?.foreign?.text) {
      logger.warn({ reason: foreign.text }, 'found a cluster with different founders');
    }
    this.#lastSearch = result;
    this.#searches += 1;
    this.#searchAt = clock.now() + jittered(random, backoffMs(searchPause, this.#searches));
    if (cluster !== undefined) this.#use(cluster);
    // An election is over by then. Founders must not wait for a cluster that is lost.
    else if (this.#searches >= searchesMax) this.#cluster = undefined;
  }

  #use(cluster: FleetCluster): void {
    const { connection, search } = this.#deps;
    const isSame = cluster.clusterId === this.#cluster?.clusterId && connection.node === undefined;
    this.#cluster = cluster;
    search.remember(cluster.endpoints);
    if (this.#isServedHere()) return;
    this.#searches = 0;
    // A client follows the members of its cluster by itself.
    if (isSame && connection.gateway.outage === undefined) return;
    const { clusterId, endpoints } = cluster;
    connection.connect({ clusterId, endpoints });
  }
}
