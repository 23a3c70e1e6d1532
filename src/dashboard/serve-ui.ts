import { createServer, type Server } from 'node:http';
import { checkKeys } from '../api/arguments.ts';
import { outOfRange, wrongType } from '../errors.ts';
import { type Address, isLoopback, limitConnections, literalOf, parseAddress, systemClock } from '../platform/index.ts';
import { secretOf } from './secret.ts';
import { pageHandler, type UiOptions } from './ui-handler.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** Options of `serveUi`. */
export interface ServeUiOptions extends UiOptions {
  /** Where to listen, as `host:port`. Port 0 means any free one. */
  readonly listen: string;
  /**
   * The secret of the page, 16 to 256 characters of ASCII. Default: a new random one. With a token, or beyond loopback,
   * the page opens under any name, unless `hosts` is given.
   */
  readonly token?: string | undefined;
}

/** A server for the page. */
export interface UiServer extends AsyncDisposable {
  /** The address of the page, with the port that was chosen and the secret. Keep it out of logs. */
  readonly url: string;
  /**
   * Closes the port and all connections, and never rejects. The provider stays open.
   *
   * @example
   * ```ts
   * import { serveUi } from 'holdfast/dashboard';
   *
   * const server = await serveUi(holdfast, { listen: '127.0.0.1:0' });
   * await server.close();
   * ```
   */
  close(): Promise<void>;
}

/**
 * Opens an HTTP server with the page of {@link uiHandler}, which shows nothing without the secret in its `url`. Close the
 * server before the provider.
 *
 * @example
 * ```ts
 * import { serveUi } from 'holdfast/dashboard';
 *
 * await using server = await serveUi(holdfast, { listen: '127.0.0.1:9400' });
 * console.log(server.url);
 * ```
 * @throws Rejects with a TypeError or RangeError for invalid arguments, and with the error of the operating system if
 * the port cannot be opened.
 */
export async function serveUi(provider: WatchedProvider, options: ServeUiOptions): Promise<UiServer> {
  checkKeys(options, ['listen', 'token', 'operate', 'hosts'], 'serveUi');
  const { host, port } = checkListen(options.listen);
  const secret = secretOf(options.token);
  // As browsers write it in the header `Host`.
  const ownHost = host.includes(':') ? `[${host}]` : literalOf(host);
  const hosts = [...(options.hosts ?? []), ...(host === '0.0.0.0' || host === '::' ? [] : [ownHost])];
  // The check of `Host` keeps out foreign pages that let their name resolve to this server. So does the secret, which
  // browsers keep for one origin. So the check is left out where the page is meant to be opened from elsewhere.
  const isAnyHost = options.hosts === undefined && (options.token !== undefined || !isLoopback(host));
  const page = pageHandler(provider, { operate: options.operate, hosts }, { isAnyHost, secret });
  const server = createServer({ requestTimeout: 10_000, headersTimeout: 10_000 }, page);
  limitConnections(server, systemClock);
  const bound = await listening(server, host, port);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  // Browsers send the fragment of an address to no server, not even as `Referer`.
  const url = `http://${ownHost}:${bound}/#token=${encodeURIComponent(secret)}`;
  return {
    // A getter, so that printing the server does not show the secret.
    get url() {
      return url;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}

function checkListen(listen: unknown): Address {
  const text = typeof listen === 'string' ? listen.toLowerCase() : '';
  const { address } = parseAddress(text, 'lenient');
  if (address !== undefined) return address;
  const [, port] = /:(\d{5})$/.exec(text) ?? [];
  if (Number(port) > 65_535) throw outOfRange(`serveUi({ listen }): a port is at most 65535, not ${port}`);
  throw wrongType('serveUi({ listen }): expected host:port, such as 127.0.0.1:7500');
}

const listening = (server: Server, host: string, port: number): Promise<number> =>
  new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port, exclusive: true }, () => {
      server.off('error', reject);
      server.on('error', () => undefined);
      const bound = server.address();
      resolve(bound !== null && typeof bound === 'object' ? bound.port : port);
    });
  });
