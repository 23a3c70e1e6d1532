/** Serves remote clients at a node. */

export { LockService } from './lock-service.ts';
