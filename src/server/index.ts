/** Serves remote clients at a node. */

export type { LoadLimits } from './client-load.ts';
export { LockService } from './lock-service.ts';
