import { chmod } from 'node:fs/promises';
import type { Clock } from '../../platform/index.ts';
import { defaultTransportLimits, defaultTransportTiming } from '../limits.ts';
import { ConnectionListener } from '../listen/connection-listener.ts';
import { RateLimitedLog, type TransportLogger } from '../rate-limited-log.ts';
import { ReceiveWindows } from '../streams/receive-windows.ts';
import type { ClientAcceptor } from '../transport.ts';
import { ClientStreams } from './client-streams.ts';

export interface LocalServerOptions {
  /** Path of the socket, which must not exist yet; a named pipe on Windows. */
  readonly path: string;
  readonly clients: ClientAcceptor;
  readonly clock: Clock;
  readonly logger: TransportLogger;
}

/** Accepts clients of this machine at a Unix domain socket. Only the user who runs this process can connect to it. */
export class LocalServer {
  readonly #path: string;
  readonly #listener: ConnectionListener;
  readonly #clients: ClientStreams;

  constructor({ path, clients, clock, logger }: LocalServerOptions) {
    const [limits, timing] = [defaultTransportLimits, defaultTransportTiming];
    const notices = new RateLimitedLog(logger, clock);
    const security = { insecure: true };
    const context = { clock, limits, timing, notices, windows: new ReceiveWindows(clock), security };
    this.#path = path;
    this.#listener = new ConnectionListener(context);
    this.#clients = new ClientStreams(this.#listener, context, clients);
  }

  /** Rejects with a `TransportError`. */
  async listen(): Promise<void> {
    await this.#listener.listenLocally(this.#path);
    if (process.platform !== 'win32') await chmod(this.#path, 0o600);
  }

  /** Ends all streams, and removes the socket. */
  close(): Promise<void> {
    this.#clients.close();
    return this.#listener.close();
  }
}
