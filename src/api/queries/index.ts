/** Reads of locks, sessions and events. The answers of nodes are validated. */

export { askForEvents, type ClusterEvents, decodeEvents, type EventOptions, EventReader } from './events.ts';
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
  type QueryOptions,
  type SessionList,
} from './views.ts';
