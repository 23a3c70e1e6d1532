import { randomBytes } from 'node:crypto';
import { RemoteGateway } from '../../src/client/index.ts';
import type { SessionId } from '../../src/commands/index.ts';
import type { SessionListener } from '../../src/gateway/index.ts';
import { systemClock, systemRandom } from '../../src/platform/index.ts';
import { checkClientOptions } from '../../src/settings.ts';
import { connectClient } from '../../src/transport/index.ts';
import { ttlMs } from '../clients/generator/messages.ts';
import { inParallel, retried } from '../clients/generator/waiting.ts';

/** A node allows a connection 1,024 sessions. */
const sessionsPerConnection = 1_000;

/** This many sessions may be opened at once on a connection to a Holdfast node. */
const openingsPerConnection = 16;

const nothing = (): void => undefined;

const deaf: SessionListener = {
  answered: nothing,
  beatAcknowledged: nothing,
  holdRevoked: nothing,
  revokeRequested: nothing,
  contended: nothing,
  ended: nothing,
};

/** Many sessions on each connection, directly on the gateway: they cost the generator little. */
export class LightSessions {
  readonly #endpoints: readonly string[];

  constructor(endpoints: readonly string[]) {
    this.#endpoints = endpoints;
  }

  /** These sessions send no heartbeats, so they end after `silentMs`. Each asks for its `locksOf`, and ignores the answers. */
  async openSilent(
    count: number,
    silentMs: number,
    locksOf?: (session: SessionId) => readonly string[],
  ): Promise<void> {
    await inParallel(sharesOf(count), 8, async (share) => {
      const gateway = await this.#connect();
      await inParallel(Array.from({ length: share }), openingsPerConnection, async () => {
        const session = await retried(() => openSession(gateway, deaf, silentMs));
        for (const [at, name] of (locksOf?.(session) ?? []).entries()) {
          gateway.submit({ kind: 'acquire', session, sequence: at + 1, mark: 0, name, mode: 'X', waits: true });
        }
      });
    });
  }

  #connect(): Promise<RemoteGateway> {
    const { endpoints, label, logger } = checkClientOptions({ endpoints: this.#endpoints });
    const gateway = new RemoteGateway({
      endpoints,
      label,
      logger,
      tls: undefined,
      insecure: false,
      clusterId: undefined,
      requireLeader: true,
      clock: systemClock,
      random: systemRandom,
      pingIntervalMs: ttlMs / 10,
      dial: connectClient,
    });
    return new Promise((resolve) => gateway.start(() => resolve(gateway)));
  }
}

/** The number of sessions of each connection. */
const sharesOf = (count: number): readonly number[] =>
  Array.from({ length: Math.ceil(count / sessionsPerConnection) }, (_, at) =>
    Math.min(sessionsPerConnection, count - at * sessionsPerConnection),
  );

const openSession = (gateway: RemoteGateway, listener: SessionListener, sessionTtlMs = ttlMs): Promise<SessionId> =>
  new Promise((resolve, reject) => {
    const request = { nonce: randomBytes(16).toString('hex'), ttlMs: sessionTtlMs, label: 'light', isHome: false };
    gateway.open(request, listener, (outcome) => {
      if (outcome.ok) resolve(outcome.session);
      else reject(new Error(outcome.failure.text));
    });
  });
