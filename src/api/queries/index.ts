/** Reads of locks, sessions, events and losses. The answers of nodes are validated. */

export { askForEvents, type ClusterEvents, decodeEvents, type EventOptions, EventReader } from './events.ts';
export { type ExplainedLoss, type LossList, type LossOptions, readLosses } from './losses.ts';
export { providerGateways } from './provider-gateways.ts';
export { ReadQueue } from './read-queue.ts';
export { Reader } from './reader.ts';
export { listSessions } from './session-list.ts';
export {
  type AsOf,
  checkListOptions,
  checkQueryOptions,
  decodeFlag,
  decodeLock,
  decodeLocks,
  decodeRegister,
  decodeResult,
  type ListOptions,
  type LockInspection,
  type LockList,
  noLock,
  type QueryOptions,
  type SessionList,
} from './views.ts';
