/** The sessions of a process in the cluster: their requests, heartbeats and holds. */

export type { AcquireRequest } from './acquire-request.ts';
export {
  type AcquireOutcome,
  type AcquireParams,
  Acquisition,
  acquiredKind,
} from './acquisition.ts';
export { errorForAnswer } from './answer-errors.ts';
export type { ConversionOutcome, ConversionParams } from './conversion.ts';
export { Hold, type HoldListener } from './hold.ts';
export {
  type ImmediateOutcome,
  type OperatorRequestBody,
  operatorRequestOf,
} from './immediate-request.ts';
export { maxHoldMargin } from './max-hold.ts';
export type { AbandonReason, AskPosition, NotGranted, ReleaseOutcome, WaitReport } from './reply-handler.ts';
export { SessionPool } from './session-pool.ts';
