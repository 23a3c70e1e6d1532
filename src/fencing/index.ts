/** Checks of fencing tokens for the resources that locks protect. Depends on nothing else of the package but its errors. */

export { FencedError, type FencedErrorInit } from '../errors.ts';
export type { SqlDialect } from './dialect.ts';
export { createFence, Fence, type FenceOptions } from './fence.ts';
export {
  admitRequest,
  FencingHeaderError,
  type FencingHeaderFault,
  fencingHeader,
  fencingHeaders,
  fencingStatusOf,
  fencingTurnHeader,
  type HeadersLike,
  readFencingToken,
} from './http.ts';
export {
  assertAdmitted,
  type DriverStatement,
  type FenceParts,
  fenceParts,
  type GuardedStatement,
  type GuardedUpdate,
  type GuardedUpsert,
  guardedUpdate,
  guardedUpsert,
  type SqlColumns,
  type SqlFence,
  type SqlStatement,
} from './sql.ts';
export { fenceTransaction, type TransactionFence } from './transaction.ts';
