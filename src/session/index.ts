/** The sessions of a process in the cluster: their requests, heartbeats and holds. */

export { type AcquireOutcome, type AcquireParams, acquiredKind } from './acquire/acquisition.ts';
export type { ConversionOutcome, ConversionParams } from './holds/conversion.ts';
export { answerMs } from './holds/grant-request.ts';
export type { Hold, HoldListener } from './holds/hold.ts';
export type { AcquireRequest } from './requests/acquire-request.ts';
export { afterEffect } from './requests/after-effect.ts';
export { errorForAnswer, semaphoreBehind } from './requests/answer-errors.ts';
export {
  type ImmediateOutcome,
  type OperatorRequestBody,
  operatorRequestOf,
} from './requests/immediate-request.ts';
export type {
  AbandonReason,
  AskPosition,
  NotGranted,
  PendingCall,
  ReleaseOutcome,
  WaitReport,
} from './requests/reply-handler.ts';
export type { SessionLimits } from './requests/session-limits.ts';
export { escapeControls } from './requests/termination-cause.ts';
export type { KeptPlace } from './sending/send-queue.ts';
export { heartbeatIntervalOf, marginOf, maxHoldMargin } from './session-liveness.ts';
export { SessionPool, type SessionPoolOptions } from './session-pool.ts';
