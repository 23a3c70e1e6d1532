import { type FleetRole, RemoteGateway, type RemoteGatewayOptions, type ServingNode } from '../../client/index.ts';
import { errorFor, type Failure } from '../../gateway/index.ts';
import {
  type Clock,
  invariant,
  keepProcessAlive,
  limitOpening,
  type Random,
  systemClock,
  systemRandom,
} from '../../platform/index.ts';
import type { ClientSettings } from '../../settings.ts';
import { connectClient } from '../../transport/index.ts';
import type { Host, HostListener } from '../contract/index.ts';

interface ClientHostParts {
  /** It must have got `served` of the listener. */
  readonly gateway: RemoteGateway;
  readonly clock: Clock;
  readonly random: Random;
  /** Called after the gateway is closed. */
  readonly release?: () => void;
}

/** The connection of a client. It has neither a node nor health checks, and never fails: it goes on looking for a node. */
export class ClientHost implements Host {
  readonly gateway: RemoteGateway;
  readonly clock: Clock;
  readonly random: Random;
  readonly role: FleetRole = 'client';
  readonly node: undefined;
  readonly #release: ClientHostParts['release'];

  constructor({ gateway, clock, random, release }: ClientHostParts) {
    this.gateway = gateway;
    this.clock = clock;
    this.random = random;
    this.#release = release;
  }

  /** Resolves when a node serves the client, or at once without `waitForLeader`. After a failure everything is closed again. */
  static open(settings: ClientSettings, { served }: HostListener): Promise<ClientHost> {
    return new Promise((resolve, reject) => {
      invariant(settings.thread === undefined, 'a client connects with settings whose files were read');
      const { readyTimeout, signal, label, logger, tls, waitForLeader } = settings;
      const [clock, random] = [systemClock, systemRandom];
      const denied = (): void => giveUp(reasonOf('this client and the nodes do not trust each other'));
      const gateway = gatewayOf(settings, { denied: waitForLeader ? denied : undefined, served });
      const watch = tls?.watch({ clock, logger }, () => undefined);
      const letProcessEnd = keepProcessAlive();
      const release = (): void => {
        watch?.cancel();
        letProcessEnd();
      };
      const host = new ClientHost({ gateway, clock, random, release });
      if (!waitForLeader) {
        gateway.start(() => undefined);
        return resolve(host);
      }
      const reasonOf = (why: string): Error => {
        const { failure } = gateway;
        return errorFor({ ...failure, text: `${why}: ${failure.text}` });
      };
      const giveUp = (error: Error): void => {
        timer.cancel();
        void host.shutDown();
        reject(error);
      };
      const reason = (ms: number): Error => reasonOf(`not connected after ${ms} ms`);
      const timer = limitOpening({ clock, logger, readyTimeout, signal, label, reason }, giveUp);
      gateway.start(() => {
        timer.cancel();
        resolve(host);
      });
    });
  }

  get outage(): Failure | undefined {
    return this.gateway.delay;
  }

  get stoppedBy(): Failure | undefined {
    return this.gateway.dismissal;
  }

  get server(): ServingNode | undefined {
    return this.gateway.server;
  }

  drain(): void {}

  retire(): void {}

  async reload(): Promise<void> {}

  /** Closes the connection within this call. */
  async shutDown(): Promise<void> {
    this.gateway.close();
    this.#release?.();
  }
}

function gatewayOf(
  settings: ClientSettings,
  { denied, served }: Pick<RemoteGatewayOptions, 'denied' | 'served'>,
): RemoteGateway {
  const { endpoints, sessionTtl, label, insecure, clusterId, requireLeader, logger, tls, token } = settings;
  return new RemoteGateway({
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
    denied,
    isUsedAtOnce: !settings.waitForLeader,
    served,
    pingIntervalMs: Math.min(1_000, sessionTtl / 10),
    dial: connectClient,
  });
}
