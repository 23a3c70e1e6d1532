/** Serves remote clients at a node. */

export type { LoadLimits } from './client-load.ts';
export { LockService, type StopLimits } from './lock-service.ts';
export type { ServerNode } from './server-node.ts';
