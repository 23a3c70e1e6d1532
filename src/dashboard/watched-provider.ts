import type { LockProvider, Provider } from '../api/provider/index.ts';
import { wrongType } from '../errors.ts';
import type { Checkup, NodeStatus } from '../gateway/index.ts';

/** An embedded node or a client, as `Holdfast.open` and `Holdfast.connect` return them. */
export interface WatchedProvider extends LockProvider {
  /** Like {@link HoldfastProvider.status}. */
  status(): NodeStatus | Promise<NodeStatus>;
}

/**
 * The checkup of the node that has told this status. Undefined if it tells none, or another node answers now. Never rejects.
 *
 * @internal
 */
export async function checkupOf(provider: WatchedProvider, { nodeId }: NodeStatus): Promise<Checkup | undefined> {
  const answer = asksCheckup(provider) ? await provider.askCheckup().catch(() => undefined) : undefined;
  return answer?.status.nodeId === nodeId ? answer.checkup : undefined;
}

/** The call is internal, so an application's own wrapper of a provider may lack it. */
const asksCheckup = (provider: object): provider is Pick<Provider, 'askCheckup'> => 'askCheckup' in provider;

/**
 * Why the node cannot serve yet. Only the stand-in that `holdfast serve` shows before its node is open has this.
 *
 * @internal
 */
export const startWaitOf = (provider: WatchedProvider): string | undefined =>
  'startWait' in provider && typeof provider.startWait === 'string' ? provider.startWait : undefined;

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
