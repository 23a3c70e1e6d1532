import type { HoldfastClient, LockHandle } from 'holdfast';
import { libraryAt } from '../../adapters/holdfast.ts';
import type { BenchClient, BenchLock, Connect } from './client.ts';
import type { Target } from './messages.ts';

/** Clients with the default options. */
export async function holdfastClients(
  { root }: Target & { readonly kind: 'holdfast' },
  endpoints: readonly string[],
): Promise<Connect> {
  const { Holdfast } = await libraryAt(root);
  return async () => benchClientOf(await Holdfast.connect({ endpoints }));
}

type Provider = Pick<HoldfastClient, 'acquireLock' | 'list' | 'close'>;

const benchClientOf = (client: Provider): BenchClient => ({
  acquire: async (name) => lockOf(await client.acquireLock(name)),
  tokens: (prefix) => tokensOf(client, prefix),
  close: () => client.close(),
});

const lockOf = (handle: LockHandle): BenchLock => ({
  token: String(handle.fencingToken),
  isLost: () => !handle.isHeld,
  release: () => handle.release(),
});

async function tokensOf(client: Provider, prefix: string): Promise<ReadonlyMap<string, string>> {
  const tokens = new Map<string, string>();
  let after: string | undefined;
  do {
    const { locks } = await client.list({ prefix, after, limit: 1_000 });
    for (const { name, holders } of locks) for (const { token } of holders) tokens.set(name, String(token));
    after = locks.at(-1)?.name;
  } while (after !== undefined);
  return tokens;
}
