import { RemoteGateway } from '../../client/index.ts';
import { errorFor } from '../../gateway/index.ts';
import { invariant, keepProcessAlive, limitOpening, rethrow, systemClock, systemRandom } from '../../platform/index.ts';
import type { ClientSettings } from '../../settings.ts';
import { connectClient } from '../../transport/index.ts';
import { HoldfastClient } from './holdfast-client.ts';

/** Connects with these settings. See `Holdfast.connect`. */
export async function openClient(settings: ClientSettings): Promise<HoldfastClient> {
  const { gateway, shutDown } = await openGateway(settings).catch(rethrow);
  const [clock, random] = [systemClock, systemRandom];
  return new HoldfastClient(gateway, { ...settings, connection: gateway, clock, random, shutDown });
}

/** Resolves when a node serves the gateway. `shutDown` closes it. */
export const openGateway = (
  settings: ClientSettings,
): Promise<{ readonly gateway: RemoteGateway; readonly shutDown: () => void }> =>
  new Promise((resolve, reject) => {
    invariant(settings.thread === undefined, 'a client connects with settings whose files were read');
    const { endpoints, readyTimeout, sessionTtl, label, insecure, clusterId, requireLeader, logger, tls, token } =
      settings;
    const gateway = new RemoteGateway({
      endpoints,
      label,
      insecure,
      clusterId,
      requireLeader,
      logger,
      token,
      tls: tls && { certificates: () => tls.current },
      clock: systemClock,
      random: systemRandom,
      denied: () => giveUp(reasonOf('this client and the nodes do not trust each other')),
      pingIntervalMs: Math.min(1_000, sessionTtl / 10),
      dial: connectClient,
    });
    const watch = tls?.watch({ clock: systemClock, logger }, () => undefined);
    const release = keepProcessAlive();
    const shutDown = (): void => {
      gateway.close();
      watch?.cancel();
      release();
    };
    const reasonOf = (why: string): Error => {
      const { failure } = gateway;
      return errorFor({ ...failure, text: `${why}: ${failure.text}` });
    };
    const giveUp = (error: Error): void => {
      timer.cancel();
      shutDown();
      reject(error);
    };
    const reason = (ms: number): Error => reasonOf(`not connected after ${ms} ms`);
    const { signal } = settings;
    const timer = limitOpening({ clock: systemClock, logger, readyTimeout, signal, label, reason }, giveUp);
    gateway.start(() => {
      timer.cancel();
      resolve({ gateway, shutDown });
    });
  });
