/** The sessions of a process in the cluster: their requests, heartbeats and holds. */

export type { AcquireRequest } from './acquire-request.ts';
export { type AcquireOutcome, type AcquireParams, acquiredKind } from './acquisition.ts';
export { errorForAnswer } from './answer-errors.ts';
export type { ConversionOutcome, ConversionParams } from './conversion.ts';
export type { Hold, HoldListener } from './hold.ts';
export {
  type ImmediateOutcome,
  type OperatorRequestBody,
  operatorRequestOf,
} from './immediate-request.ts';
export type {
  AbandonReason,
  AskPosition,
  NotGranted,
  PendingCall,
  ReleaseOutcome,
  WaitReport,
} from './reply-handler.ts';
export { maxHoldMargin } from './session-lease.ts';
export { SessionPool } from './session-pool.ts';
