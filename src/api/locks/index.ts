/**
 * The objects that users work with: locks, semaphores, reader-writer locks and registers, with their options and
 * handles.
 */

export { afterEffect } from '../../session/index.ts';
export {
  type AcquireTarget,
  acquireHandle,
  checkHoldMs,
  type LockContext,
  runWhileHeld,
  type Scope,
  scopeOf,
  tryAcquireHandle,
  type Verify,
} from './acquire.ts';
export {
  type AcquireOptions,
  checkAcquireOptions,
  checkMaxHold,
  checkOwner,
  checkTimeout,
  copyOptions,
  type ReentrantOptions,
} from './acquire-options.ts';
export { type AttachOptions, attachHold } from './attach-lock.ts';
export { awaitCleanUp, cleanUpMs } from './clean-up.ts';
export { CompositeHandle, multiLockTarget, type PartHandle } from './composite.ts';
export {
  errorOfLastWrite,
  exclusiveTarget,
  type HandleContext,
  type HandleEvent,
  type HandleEvents,
  type HandleListener,
  type HoldTicket,
  LockHandle,
  throwFrom,
} from './handle.ts';
export { checkHold, type HoldReference, passedOnError, type StoredHold } from './hold-reference.ts';
export { answerTo } from './immediate-request.ts';
export { DistributedLease, type LeaseTerm } from './lease.ts';
export type { ExpiringLeaseOptions, LeaseCallOptions, LeaseOptions } from './lease-options.ts';
export { DistributedLock } from './lock.ts';
export { lockErrorIn } from './lock-error-in.ts';
export type { LockRequest } from './lock-requests.ts';
export {
  type AdapterTickOptions,
  checkTickOptions,
  oncePerTick,
  onRecorded,
  type TickOptions,
  type TickResult,
} from './once-per-tick.ts';
export {
  closeSession,
  forceRelease,
  type HoldersMeant,
  type HoldersOptions,
  type LockOperations,
  type OperatorOptions,
  requestRevoke,
  stealHold,
  writeTarget,
} from './operators.ts';
export { ownAbortOf, tolerateAbort } from './own-aborts.ts';
export { OwnerScope } from './owner-scope.ts';
export type { QueueListener, QueuePlace } from './queue-position.ts';
export { ReaderWriterHandle, type ReaderWriterMode } from './reader-writer-handle.ts';
export { DistributedReaderWriterLock } from './reader-writer-lock.ts';
export { DistributedRegister, type RegisterEntry, type RegisterWrite, type RegisterWriteOptions } from './register.ts';
export {
  type CreateSemaphoreOptions,
  changeSemaphoreLimit,
  checkMaxCount,
  DistributedSemaphore,
  type GuardOptions,
  SemaphoreHandle,
  type SemaphoreOptions,
} from './semaphore.ts';
export { abortReasonOf, beginWork, checkWork, checkWorkResult, type WorkFailure } from './work.ts';
