import type { HoldfastClient } from '../../api/provider/index.ts';
import type { WatchedProvider } from '../../dashboard/index.ts';
import type { NodeStatus } from '../../gateway/index.ts';
import type { AnyNode } from './any-node.ts';

/** How long the client of the majority may take to show that there is one, in milliseconds. */
const answerMsMax = 1_000;

/**
 * Answers through `majority` while that reaches a node with a leader, and else through `anyNode`, which needs none. One
 * client would not do: the first gets no answer without a majority, and the second stays with a node that is cut off.
 * Each call of `status` decides anew.
 */
export function bestInformed(majority: HoldfastClient, anyNode: AnyNode): WatchedProvider {
  let current = majority;
  let changed = new AbortController();
  let isLooking = false;
  const use = (client: HoldfastClient): void => {
    if (client === current) return;
    current = client;
    changed.abort();
    changed = new AbortController();
  };
  const ledStatus = async (): Promise<NodeStatus | undefined> => {
    const status = await majority.status({ signal: AbortSignal.timeout(answerMsMax) }).catch(() => undefined);
    return status?.leader === undefined ? undefined : status;
  };
  const lookForMajority = async (): Promise<void> => {
    isLooking = true;
    if ((await ledStatus()) !== undefined) use(majority);
    isLooking = false;
  };
  const own: Pick<WatchedProvider, 'status' | 'events'> = {
    async status() {
      const led = current === majority ? await ledStatus() : undefined;
      if (led !== undefined) return led;
      use(anyNode.client);
      if (!isLooking) void lookForMajority();
      void anyNode.preferMember();
      return await anyNode.client.status();
    },
    // A reader must not go on waiting at the former node. It continues from its position.
    events: (options = {}) => {
      const signals = options.signal === undefined ? [] : [options.signal];
      return current.events({ ...options, signal: AbortSignal.any([changed.signal, ...signals]) });
    },
  };
  return new Proxy(majority, {
    get(_, name) {
      const value: unknown = Reflect.get(Object.hasOwn(own, name) ? own : current, name);
      return typeof value === 'function' ? value.bind(current) : value;
    },
  });
}
