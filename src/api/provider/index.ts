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
export { type BackupOptions, loadBackupFormat, type RestoreOptions } from './backups.ts';
export { type FleetEvents, type FleetListener, FleetProvider } from './fleet-provider.ts';
export { HoldfastClient } from './holdfast-client.ts';
export type { HoldfastProvider, ProviderEvents } from './holdfast-provider.ts';
export type { GraceOptions, LockProvider } from './lock-provider.ts';
export { opening } from './opening.ts';
export { Provider, type ProviderDeps } from './provider.ts';
