import type { LockProvider } from '../api/provider/index.ts';
import { wrongType } from '../errors.ts';
import type { NodeStatus } from '../gateway/index.ts';

/** An embedded node or a client, as `Holdfast.open` and `Holdfast.connect` return them. */
export interface WatchedProvider extends LockProvider {
  /** Like {@link HoldfastProvider.status}. */
  status(): NodeStatus | Promise<NodeStatus>;
}

/** Throws a TypeError unless `provider` is a node or client. `call` names the call in the message. */
export function checkProvider(provider: unknown, call: string): void {
  const isProvider =
    typeof provider === 'object' &&
    provider !== null &&
    ['status', 'list', 'inspect', 'sessions', 'events'].every(
      (name) => typeof Reflect.get(provider, name) === 'function',
    );
  if (!isProvider) {
    throw wrongType(`${call}(provider): expected a node from Holdfast.open() or a client from Holdfast.connect()`);
  }
}
