import { fleetTtlMsMax } from '../commands/index.ts';

/** What a client needs from the status of a node. */
export interface ClusterFacts {
  readonly clusterId: string;
  /** The cluster is sealed, or has no leader yet that could seal it. */
  readonly mayAwaitRestore: boolean;
  /** The node ids of the members that do not vote. */
  readonly nonVoters: readonly string[];
  /** Undefined for a cluster without founders. */
  readonly fleet: FleetFacts | undefined;
}

export interface FleetFacts {
  /** The node ids, sorted and joined by commas. */
  readonly founders: string;
  /** All tokens of the cluster are higher. Undefined while a new cluster waits before its first grant. */
  readonly firstToken: number | undefined;
  /** The longest session TTL, in milliseconds. */
  readonly ttlMsMax: number;
}

/** Reads the answer to a query for the status. Undefined if the node belongs to no cluster, or the answer is no status. */
export function factsIn(json: string): ClusterFacts | undefined {
  const { clusterId, isSealed, leader, members, founders, firstToken, fleetTtlMs } = fieldsIn(json);
  if (typeof clusterId !== 'string') return undefined;
  const mayAwaitRestore = isSealed === true || typeof leader !== 'string';
  const nonVoters = Array.isArray(members)
    ? members.filter((member) => member?.voter === false).map(({ id }) => String(id))
    : [];
  if (!Array.isArray(founders)) return { clusterId, mayAwaitRestore, nonVoters, fleet: undefined };
  const fleet: FleetFacts = {
    founders: founders.map(String).sort().join(', '),
    firstToken: typeof firstToken === 'number' ? firstToken : undefined,
    ttlMsMax: typeof fleetTtlMs === 'number' ? fleetTtlMs : fleetTtlMsMax,
  };
  return { clusterId, mayAwaitRestore, nonVoters, fleet };
}

function fieldsIn(json: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(json);
    return typeof value === 'object' && value !== null ? { ...value } : {};
  } catch {
    return {};
  }
}
