import { createHash, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { checkKeys } from '../api/arguments.ts';
import { outOfRange, wrongType } from '../errors.ts';
import { type Address, isLoopback, limitConnections, literalOf, parseAddress, systemClock } from '../platform/index.ts';
import { pageHandler, type UiHandler, type UiOptions } from './ui-handler.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** Options of `serveUi`. */
export interface ServeUiOptions extends UiOptions {
  /** Where to listen, as `host:port`. Port 0 means any free one. */
  readonly listen: string;
  /**
   * The password of the page, 16 to 256 characters of ASCII. Browsers ask for it; any user name is accepted. Without it,
   * the host of `listen` must be `localhost` or a loopback address: `[::1]`, or one of 127.0.0.0/8. With it, the page
   * opens under any name, unless `hosts` is given.
   */
  readonly token?: string | undefined;
}

/** A server for the page. */
export interface UiServer extends AsyncDisposable {
  /** The address of the page, with the port that was chosen. */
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
 * Opens an HTTP server with the page of {@link uiHandler}. Close the server before the provider.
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
  const token = checkToken(options.token);
  if (token === undefined && !isOnlyLocal(host)) {
    throw wrongType(
      `serveUi: other machines can reach ${JSON.stringify(options.listen)}, so the option "token" is needed. Or listen on 127.0.0.1`,
    );
  }
  // As browsers write it in the header `Host`.
  const ownHost = host.includes(':') ? `[${host}]` : literalOf(host);
  const hosts = [...(options.hosts ?? []), ...(host === '0.0.0.0' || host === '::' ? [] : [ownHost])];
  // The check of `Host` keeps out foreign pages that let their name resolve to this server. So does a password, because
  // browsers send it only to the name for which it was entered.
  const isAnyHost = token !== undefined && options.hosts === undefined;
  const page = pageHandler(provider, { operate: options.operate, hosts }, { isAnyHost });
  const server = createServer({ requestTimeout: 10_000, headersTimeout: 10_000 }, withToken(page, token));
  limitConnections(server, systemClock);
  const bound = await listening(server, host, port);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      server.closeAllConnections();
    });
  return { url: `http://${ownHost}:${bound}/`, close, [Symbol.asyncDispose]: close };
}

function checkListen(listen: unknown): Address {
  const text = typeof listen === 'string' ? listen.toLowerCase() : '';
  const { address } = parseAddress(text, 'lenient');
  if (address !== undefined) return address;
  const [, port] = /:(\d{5})$/.exec(text) ?? [];
  if (Number(port) > 65_535) throw outOfRange(`serveUi({ listen }): a port is at most 65535, not ${port}`);
  throw wrongType('serveUi({ listen }): expected host:port, such as 127.0.0.1:7500');
}

/** The system may ask a name server for a name that ends with a dot, so that could be any address. */
const isOnlyLocal = (host: string): boolean => isLoopback(host) && !host.endsWith('.');

function checkToken(token: unknown): string | undefined {
  if (token === undefined) return undefined;
  // Browsers encode other characters differently.
  if (typeof token === 'string' && /^[\x21-\x7e]{16,256}$/.test(token)) return token;
  throw wrongType('serveUi({ token }): expected 16 to 256 printable ASCII characters, without spaces');
}

/** Asks browsers for the token as a password. */
function withToken(page: UiHandler, token: string | undefined): UiHandler {
  if (token === undefined) return page;
  return (request, response) => {
    if (isSame(passwordIn(request), token)) return page(request, response);
    response.writeHead(401, {
      'www-authenticate': 'Basic realm="Holdfast", charset="UTF-8"',
      'content-type': 'application/json',
      'cache-control': 'no-store',
    });
    response.end(`${JSON.stringify({ error: 'enter the token as the password, with any user name' })}\n`);
  };
}

function passwordIn({ headers: { authorization = '' } }: IncomingMessage): string {
  const [scheme = '', credentials = ''] = authorization.split(' ', 2);
  if (scheme.toLowerCase() !== 'basic') return '';
  const text = Buffer.from(credentials, 'base64').toString('utf8');
  return text.slice(text.indexOf(':') + 1);
}

/** Takes equally long for every guess. */
const isSame = (given: string, expected: string): boolean => timingSafeEqual(digestOf(given), digestOf(expected));

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();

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
