import type { Provider } from '../api/provider/index.ts';
import type { Losses } from './answers.ts';
import type { WatchedProvider } from './watched-provider.ts';

const listedMax = 20;

/** The latest losses of one lock, or of the locks with a prefix, as the serving node remembers them. */
export async function lossesAt(
  provider: WatchedProvider,
  locks: { readonly name: string } | { readonly prefix: string },
): Promise<Losses> {
  const options = { ...locks, limit: listedMax, consistency: 'local' } as const;
  const list = readsLosses(provider) ? await provider.recentLosses(options) : null;
  if (list === null) return { latest: [], count: 0, since: null };
  const latest = list.losses.map(({ name, token, session, label, node, time, why }) => {
    return { name, token, session, label, node, time, why };
  });
  return { latest, count: list.count, since: list.since };
}

/** The call is internal, so an application's own wrapper of a provider may lack it. */
const readsLosses = (provider: object): provider is Pick<Provider, 'recentLosses'> => 'recentLosses' in provider;
