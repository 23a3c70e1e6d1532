import type { ConnectOptions } from '../../options.ts';
import { loadPart } from '../../platform/index.ts';
import { checkClientOptions, verifyTls } from '../../settings.ts';
import type { HoldfastClient } from './holdfast-client.ts';
import { opening } from './opening.ts';

/** See `Holdfast.connect`. Only a program that connects loads gRPC, which takes longer than the rest of the package. */
export const connect = async (options: ConnectOptions): Promise<HoldfastClient> => {
  const settings = checkClientOptions(options);
  const { openClient } = await loadPart(() => import('./open-client.ts'), 'src/api/provider/open-client.js');
  return await opening({ signal: settings.signal, what: 'connect' }, async () => {
    await verifyTls(settings.tls, settings.logger);
    return await openClient(settings);
  });
};
