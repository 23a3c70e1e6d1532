/**
 * The gateway of a process without a node: finds a node that can serve, stays connected to one, and repeats requests
 * until they are answered. A process that sometimes hosts a node switches between the two without losing locks.
 */

export type { ServingNode } from './connection-options.ts';
export type { Targets } from './endpoints.ts';
export {
  FleetConnection,
  type FleetConnectionOptions,
  type FleetRole,
  type HostedNode,
} from './fleet-connection.ts';
export type { Dial } from './link.ts';
export { RemoteGateway, type RemoteGatewayOptions } from './remote-gateway.ts';
