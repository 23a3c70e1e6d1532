import { randomBytes } from 'node:crypto';
import { type Dial, RemoteGateway } from '../../../src/client/index.ts';
import type { SessionId } from '../../../src/commands/index.ts';
import type { SessionListener } from '../../../src/gateway/index.ts';
import { systemClock, systemRandom } from '../../../src/platform/index.ts';
import { FrameBatcher, messagesOf } from '../../../src/protocol/index.ts';
import { heartbeatIntervalOf } from '../../../src/session/session-liveness.ts';
import { checkClientOptions } from '../../../src/settings.ts';
import { connectClient } from '../../../src/transport/index.ts';
import { nowMs } from '../../clock.ts';
import { type OpenAndClose, openingsPerConnection } from './churn.ts';
import { type SessionsReport, ttlMs } from './messages.ts';
import { inParallel, retried, undecidedOf } from './waiting.ts';

/** A node allows a connection 1,024 sessions. */
const sessionsPerConnection = 1_000;

const nothing = (): void => undefined;

const deaf: SessionListener = {
  answered: nothing,
  beatAcknowledged: nothing,
  holdRevoked: nothing,
  revokeRequested: nothing,
  contended: nothing,
  ended: nothing,
};

/** A client sends each heartbeat in a frame of its own, which would measure frames here, and not sessions. */
const dialWithSharedFrames: Dial = (options) => {
  const channel = connectClient(options);
  const batcher = new FrameBatcher(channel, options.clock);
  return {
    send: (frame) => {
      for (const message of messagesOf(frame) ?? []) batcher.send(message);
      return true;
    },
    close: () => channel.close(),
  };
};

interface LightSession {
  id: SessionId;
  /** When the newest acknowledged heartbeat was sent. */
  confirmedAt: number;
  hasEnded: boolean;
}

/** Many sessions on each connection, directly on the gateway: they hold nothing, and cost the generator little. */
export class LightSessions {
  readonly #endpoints: readonly string[];
  readonly #tls: string | undefined;
  readonly #sessions: LightSession[] = [];
  #longestGapMs = 0;

  /** `tls` is the directory with the certificate of the clients. */
  constructor(endpoints: readonly string[], tls: string | undefined) {
    this.#endpoints = endpoints;
    this.#tls = tls;
  }

  async connectForChurn(): Promise<OpenAndClose> {
    const gateway = await this.#connect();
    return () => openAndClose(gateway);
  }

  async open(count: number): Promise<void> {
    await inParallel(sharesOf(count), 8, (share) => this.#fillConnection(share));
  }

  /** These sessions send no heartbeats, so they end after `silentMs`. */
  async openSilent(count: number, silentMs: number): Promise<void> {
    await inParallel(sharesOf(count), 8, async (share) => {
      const gateway = await this.#connect();
      await inParallel(Array.from({ length: share }), openingsPerConnection, async () => {
        await retried(() => openSession(gateway, deaf, silentMs));
      });
    });
  }

  /** The gaps count from the previous call. */
  async confirm(sinceMs: number): Promise<SessionsReport> {
    const undecided = await undecidedOf(this.#sessions, (each) => each.hasEnded || each.confirmedAt > sinceMs);
    const longestGapMs = this.#longestGapMs;
    this.#longestGapMs = 0;
    return { ended: this.#sessions.filter(({ hasEnded }) => hasEnded).length, undecided, longestGapMs };
  }

  #connect(): Promise<RemoteGateway> {
    const { endpoints, label, logger, tls } = checkClientOptions({ endpoints: this.#endpoints, tls: this.#tls });
    const gateway = new RemoteGateway({
      endpoints,
      label,
      logger,
      tls: tls && { certificates: () => tls.current },
      insecure: false,
      clusterId: undefined,
      requireLeader: true,
      clock: systemClock,
      random: systemRandom,
      pingIntervalMs: ttlMs / 10,
      dial: dialWithSharedFrames,
    });
    return new Promise((resolve) => gateway.start(() => resolve(gateway)));
  }

  /** The sessions of a connection send their heartbeats together, and each connection has a phase of its own. */
  async #fillConnection(count: number): Promise<void> {
    const gateway = await this.#connect();
    const opened: LightSession[] = [];
    const sentAt = [0];
    const beat = (): void => {
      const counter = sentAt.push(nowMs()) - 1;
      for (const { id } of opened) gateway.beat(id, counter);
    };
    const intervalMs = heartbeatIntervalOf(ttlMs);
    setTimeout(() => setInterval(beat, intervalMs), Math.random() * intervalMs);
    const sessions = Array.from({ length: count }, (): LightSession => ({ id: 0, confirmedAt: 0, hasEnded: false }));
    await inParallel(sessions, openingsPerConnection, async (session) => {
      session.confirmedAt = nowMs();
      session.id = await retried(() => openSession(gateway, this.#listenerOf(session, sentAt)));
      opened.push(session);
      this.#sessions.push(session);
    });
  }

  #listenerOf(session: LightSession, sentAt: readonly number[]): SessionListener {
    return {
      ...deaf,
      beatAcknowledged: (counter) => {
        this.#longestGapMs = Math.max(this.#longestGapMs, nowMs() - session.confirmedAt);
        session.confirmedAt = Math.max(session.confirmedAt, sentAt[counter] ?? 0);
      },
      ended: () => {
        session.hasEnded = true;
      },
    };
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

const openAndClose = (gateway: RemoteGateway): Promise<void> =>
  new Promise((resolve, reject) => {
    const listener = { ...deaf, ended: () => resolve() };
    retried(() => openSession(gateway, listener)).then((id) => gateway.end(id, false), reject);
  });
