import type { FleetRole, ServingNode } from '../../client/index.ts';
import type { LockError } from '../../errors.ts';

/**
 * The events of nodes and clients themselves, with the arguments of their listeners. A node emits only `failed`, and a
 * client only the others. For the events of locks and sessions, see `LockProvider.events`.
 */
export interface ProviderEvents {
  /**
   * A node serves this client again, after `disconnected`. Its locks were kept if that took less than the session TTL. The
   * first connection is made by `Holdfast.connect`, so there is no event of it.
   */
  readonly connected: readonly [node: ServingNode];
  /** No node serves this client. It looks for one, and calls wait. Not emitted by `close`. */
  readonly disconnected: readonly [reason: LockError | RangeError];
  /** Another node serves this client than before. If there was an interruption, `connected` comes first. */
  readonly nodeChanged: readonly [node: ServingNode, former: ServingNode];
  /** This process hosts the node from now on (`host`), or uses the node of another process (`client`). */
  readonly role: readonly [role: FleetRole];
  /** The node has stopped by itself. `HoldfastNode.whenFailed` resolves with the same reason. */
  readonly failed: readonly [reason: LockError | RangeError];
}

export const providerEvents: readonly (keyof ProviderEvents)[] = [
  'connected',
  'disconnected',
  'nodeChanged',
  'role',
  'failed',
];
