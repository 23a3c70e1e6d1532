import type { HoldfastProvider } from '../../api/provider/index.ts';
import { Holdfast } from '../../holdfast.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from '../../options.ts';

/** Options of `Holdfast.connect` if they have `endpoints`, otherwise those of `Holdfast.open`. */
export type ProviderOptions = HoldfastOptions | SharedNodeOptions | JoiningOptions | ConnectOptions;

/** `Holdfast`, with the forms of `open` as one. The adapters call it, because tests of applications replace its methods. */
const entryPoints: { open(options: Exclude<ProviderOptions, ConnectOptions>): Promise<HoldfastProvider> } = Holdfast;

export const openProvider = (options: ProviderOptions): Promise<HoldfastProvider> =>
  'endpoints' in options ? Holdfast.connect(options) : entryPoints.open(options);
