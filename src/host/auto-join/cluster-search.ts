import type { NodeStatus } from '../../gateway/index.ts';
import type { Random } from '../../platform/index.ts';
import type { Discover } from './discovery.ts';
import { clusterIn, type FleetCluster, isOfFleet, isRelated, precedes } from './fleet-cluster.ts';

/** The result of one search. */
export interface SearchResult {
  /** All clusters that have one of the founders, those with a leader first. */
  readonly related: readonly FleetCluster[];
  /** The cluster of this fleet that can serve. One without a leader may be lost, so it is not used. */
  readonly cluster: FleetCluster | undefined;
  /** A cluster with a leader that was found, and must not be used. */
  readonly foreign: ForeignCluster | undefined;
  /** How many addresses discovery has returned. */
  readonly discovered: number;
}

export interface ForeignCluster {
  readonly text: string;
  /** It has some of the founders of this process, so one of the two lists is wrong. */
  readonly isRelated: boolean;
}

export interface ClusterSearchDeps {
  /** Addresses by node id. */
  readonly founders: Readonly<Record<string, string>>;
  readonly discover: Discover;
  readonly random: Random;
  /** Asks the node at an address for its status. Calls `done` once; undefined if no node answers there. */
  readonly probe: (address: string, done: (status: NodeStatus | undefined) => void) => void;
}

/** The most discovered addresses that are tried in one search. A fleet has many processes without a node. */
const triedMax = 8;

/** Looks for clusters of the founders: at their addresses, at those that discovery returns, and where one was last. */
export class ClusterSearch {
  readonly #deps: ClusterSearchDeps;
  #known: readonly string[] = [];

  constructor(deps: ClusterSearchDeps) {
    this.#deps = deps;
  }

  /** The node ids of the founders. */
  get founders(): readonly string[] {
    return Object.keys(this.#deps.founders);
  }

  /** Addresses where the cluster was seen. */
  remember(endpoints: readonly string[]): void {
    this.#known = endpoints;
  }

  /**
   * Asks the founders and the nodes that are known, and what discovery returns only if none of them knows a leader. Calls
   * `done` once, early if a cluster `isEnough`.
   */
  run(isEnough: (cluster: FleetCluster) => boolean, done: (result: SearchResult) => void): void {
    const { founders, discover } = this.#deps;
    const first = [...new Set([...Object.values(founders), ...this.#known])];
    this.#ask(first, isEnough, (found) => {
      const result = this.#resultOf(found);
      if (result.cluster !== undefined || found.some(isEnough)) return done({ ...result, discovered: 0 });
      discover((discovered) => {
        const chosen = this.#some(discovered.filter((address) => !first.includes(address)));
        this.#ask(chosen, isEnough, (more) => {
          done({ ...this.#resultOf([...found, ...more]), discovered: discovered.length });
        });
      });
    });
  }

  /** Whether the cluster has the founders of this process, at their addresses. */
  isOurs(cluster: FleetCluster): boolean {
    return isOfFleet(cluster, this.founders) && isAt(cluster, Object.values(this.#deps.founders));
  }

  /**
   * Asks these addresses and the founders for clusters that share a founder with `own`. Others do not count: the address of a
   * member that is gone can be given to any node.
   */
  rivalsOf(
    own: FleetCluster,
    addresses: readonly string[],
    isEnough: (cluster: FleetCluster) => boolean,
    done: (found: readonly FleetCluster[]) => void,
  ): void {
    const given = Object.values(this.#deps.founders);
    const founders = own.members.filter(({ id }) => this.founders.includes(id));
    const isRival = (cluster: FleetCluster): boolean =>
      (isRelated(cluster, this.founders) && isAt(cluster, given)) ||
      founders.some(({ id, address }) => cluster.members.some((other) => other.id === id && other.address === address));
    this.#ask(
      [...new Set([...addresses, ...given])],
      (cluster) => isRival(cluster) && isEnough(cluster),
      (found) => done(found.filter(isRival)),
    );
  }

  /** Asks the nodes at these addresses for their clusters. */
  #ask(
    addresses: readonly string[],
    isEnough: (cluster: FleetCluster) => boolean,
    done: (found: readonly FleetCluster[]) => void,
  ): void {
    const found: FleetCluster[] = [];
    let left = addresses.length;
    let isDone = left === 0;
    if (isDone) return done(found);
    for (const address of addresses) {
      this.#deps.probe(address, (status) => {
        const cluster = status && clusterIn(status, address);
        if (cluster !== undefined) found.push(cluster);
        left -= 1;
        if (isDone || (left > 0 && (cluster === undefined || !isEnough(cluster)))) return;
        isDone = true;
        done(found);
      });
    }
  }

  #some(addresses: readonly string[]): readonly string[] {
    const keyed = addresses.map((address) => ({ address, key: this.#deps.random.u32() }));
    return keyed
      .sort((a, b) => a.key - b.key)
      .slice(0, triedMax)
      .map(({ address }) => address);
  }

  #resultOf(found: readonly FleetCluster[]): Omit<SearchResult, 'discovered'> {
    const { founders } = this;
    const clusters = new Map<string, FleetCluster>();
    for (const cluster of found) clusters.set(cluster.clusterId, merged(clusters.get(cluster.clusterId), cluster));
    const all = [...clusters.values()].sort(inOrder);
    // Fleets in different environments often have equal names. Discovery can return the nodes of another one.
    const addresses = Object.values(this.#deps.founders);
    const related = all.filter((cluster) => isRelated(cluster, founders) && isAt(cluster, addresses));
    const cluster = related.find((each) => each.hasLeader && isOfFleet(each, founders));
    const other = all.find((each) => each.hasLeader && each !== cluster);
    const isAlone = cluster === undefined && other !== undefined;
    return {
      related,
      cluster,
      foreign: isAlone ? foreignClusterOf(other, founders, related.includes(other)) : undefined,
    };
  }
}

const isAt = ({ endpoints }: FleetCluster, addresses: readonly string[]): boolean =>
  endpoints.some((address) => addresses.includes(address));

function inOrder(one: FleetCluster, other: FleetCluster): number {
  if (one.hasLeader !== other.hasLeader) return one.hasLeader ? -1 : 1;
  return precedes(one, other) ? -1 : 1;
}

function foreignClusterOf(cluster: FleetCluster, own: readonly string[], hasOurs: boolean): ForeignCluster {
  const { endpoints, founders = cluster.members.map(({ id }) => id) } = cluster;
  const theirs = `the cluster at ${endpoints[0]} has the founders ${founders.join(', ')}`;
  if (isOfFleet(cluster, own))
    return { text: `${theirs} at different addresses than this process expects`, isRelated: hasOurs };
  return { text: `${theirs}, and this process names ${own.join(', ')}`, isRelated: hasOurs };
}

/** What two nodes say of the same cluster. One that knows a leader also knows the members best. */
function merged(one: FleetCluster | undefined, other: FleetCluster): FleetCluster {
  if (one === undefined) return other;
  const [first, second] = one.hasLeader ? [one, other] : [other, one];
  return {
    ...first,
    endpoints: [...new Set([...first.endpoints, ...second.endpoints])],
    firstToken: Math.max(first.firstToken, second.firstToken),
  };
}
