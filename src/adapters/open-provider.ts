import { connect, type HoldfastProvider } from '../api/provider/index.ts';
import { open } from '../holdfast.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from '../options.ts';

/** Options of `Holdfast.connect` if they have `endpoints`, otherwise those of `Holdfast.open`. */
export type ProviderOptions = HoldfastOptions | SharedNodeOptions | JoiningOptions | ConnectOptions;

export const openProvider = (options: ProviderOptions): Promise<HoldfastProvider> =>
  'endpoints' in options ? connect(options) : open(options);
