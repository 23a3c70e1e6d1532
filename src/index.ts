/** The public interface of the package: nodes, clients, locks, elections and their errors. */

import { type InvalidArgument, outOfRange as internalOutOfRange, wrongType as internalWrongType } from './errors.ts';

export type { AccessRule, AccessRules } from './access/index.ts';
export type { SignalOptions } from './api/arguments.ts';
export type { ElectionView, Leaders, LedView, ObserveOptions, VacantView } from './api/election/index.ts';
export { type CampaignOptions, Election, Leadership, type RunOptions } from './api/election/index.ts';
export type {
  AcquireOptions,
  AttachOptions,
  ExpiringLeaseOptions,
  GuardOptions,
  HoldersMeant,
  HoldersOptions,
  HoldReference,
  HoldTicket,
  LeaseCallOptions,
  LeaseOptions,
  LeaseTerm,
  LockOperations,
  LockRequest,
  OperatorOptions,
  QueueListener,
  QueuePlace,
  ReentrantOptions,
  TickOptions,
  TickResult,
} from './api/locks/index.ts';
export {
  CompositeHandle,
  type CreateSemaphoreOptions,
  DistributedLease,
  DistributedLock,
  DistributedReaderWriterLock,
  DistributedRegister,
  DistributedSemaphore,
  type HandleEvent,
  type HandleEvents,
  type HandleListener,
  LockHandle,
  type PartHandle,
  ReaderWriterHandle,
  type ReaderWriterMode,
  type RegisterEntry,
  type RegisterWrite,
  type RegisterWriteOptions,
  SemaphoreHandle,
  type SemaphoreOptions,
} from './api/locks/index.ts';
export { type Partition, type PartitionOwner, Partitions, type PartitionsRunOptions } from './api/partitions/index.ts';
export {
  type AddMemberOptions,
  type BackupOptions,
  type ClusterMember,
  type FleetEvents,
  type FleetListener,
  FleetProvider,
  type GraceOptions,
  HoldfastClient,
  type HoldfastProvider,
  type LockProvider,
  type MemberPolicy,
  type ProviderEvents,
  type RaiseTokensOptions,
  type RemoveMemberOptions,
  type RestoreOptions,
  type ServingNode,
} from './api/provider/index.ts';
export type {
  AsOf,
  ClusterEvents,
  EventOptions,
  ListOptions,
  LockInspection,
  LockList,
  QueryOptions,
  SessionList,
} from './api/queries/index.ts';
export type { SingleFlightOptions, SingleFlightResult } from './api/single-flight/index.ts';
export type { HolderView, LockSummary, LockView, SessionView, WaiterView } from './commands/index.ts';
export * from './errors.ts';
export type { ClusterEvent, Consistency, EventPosition, NodeStatus } from './gateway/index.ts';
export { type CloseOptions, Holdfast, HoldfastNode, resetDataDir } from './holdfast.ts';
export type {
  ClientTlsOptions,
  ConnectOptions,
  HoldfastOptions,
  JoiningOptions,
  LimitOptions,
  SharedNodeOptions,
  TlsOptions,
} from './options.ts';
export { type Logger, type MessageFirstLogger, messageFirst } from './platform/index.ts';

// These two take precedence over those of `export *`, so that they are deprecated for users only.

/**
 * Makes the error for an argument of the wrong type, an unknown option or a malformed text.
 *
 * @deprecated Internal, and exported by mistake. Throw a TypeError of your own.
 */
export const wrongType: (message: string) => TypeError & InvalidArgument = internalWrongType;

/**
 * Makes the error for a number out of range.
 *
 * @deprecated Internal, and exported by mistake. Throw a RangeError of your own.
 */
export const outOfRange: (message: string) => RangeError & InvalidArgument = internalOutOfRange;
