/**
 * The connection to the cluster for a process that sometimes hosts a node and otherwise uses the nodes of others. It
 * switches between the two without losing locks.
 */

export {
  FleetConnection,
  type FleetConnectionOptions,
  type FleetRole,
  type HostedNode,
} from './fleet-connection.ts';
