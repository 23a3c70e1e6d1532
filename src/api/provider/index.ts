/**
 * The API that nodes and clients have in common, and the providers that use a connection. It imports no node, so
 * programs that only connect do not load one.
 */

export type { ServingNode } from '../../client/index.ts';
export {
  type AddMemberOptions,
  Administration,
  type ClusterMember,
  type MemberPolicy,
  membersIn,
  type RaiseTokensOptions,
  type RemoveMemberOptions,
} from './administration.ts';
export type { BackupOptions, RestoreOptions } from './backups.ts';
export {
  type FleetEvents,
  type FleetHost,
  type FleetListener,
  FleetProvider,
  type FleetProviderParts,
} from './fleet-provider.ts';
export { type ClientConnection, HoldfastClient } from './holdfast-client.ts';
export type { HoldfastProvider, ProviderEvents } from './holdfast-provider.ts';
export type { GraceOptions, LockProvider } from './lock-provider.ts';
export { connect, connectDirectly, notLoaded, opening } from './opening.ts';
export { Provider } from './provider.ts';
