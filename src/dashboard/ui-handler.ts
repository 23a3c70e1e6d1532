import type { IncomingMessage, ServerResponse } from 'node:http';
import { checkKeys } from '../api/arguments.ts';
import { wrongType } from '../errors.ts';
import { systemClock, warnOnce } from '../platform/index.ts';
import { ownAnswerHeader, type Refusal } from './answers.ts';
import { Dashboard } from './dashboard.ts';
import { jsonBody } from './json-body.ts';
import { operate } from './operations.ts';
import { type PageFile, readPageFiles } from './page-files.ts';
import { RefusedRequest, refusalOf } from './refusal.ts';
import { checkChange, checkHost, checkHosts } from './request-guard.ts';
import { checkSecret } from './secret.ts';
import { locksOf } from './session-locks.ts';
import { checkProvider, type WatchedProvider } from './watched-provider.ts';

/** Options of `uiHandler`. */
export interface UiOptions {
  /**
   * Whether the page can release locks, ask their holders to release, and close sessions. Everybody who can open the page
   * can then do so. Default false.
   */
  readonly operate?: boolean | undefined;
  /**
   * The names under which the page is opened, without scheme and port, as in `ops.example.org`. `localhost`, `127.0.0.1`
   * and `[::1]` are always allowed. Requests for other hosts are refused. Passing it to `uiHandler`, even empty, states
   * that the handler is behind your login. Without it, the handler answers 403.
   */
  readonly hosts?: readonly string[] | undefined;
}

/** Answers a request, including one from Express, Connect or Nest. It never throws or rejects. */
export type UiHandler = (request: IncomingMessage, response: ServerResponse) => void;

/** The most requests that are answered at the same time. */
const openMax = 64;

const loginNotStated =
  'Passing hosts to uiHandler states that it is behind your login. This handler got none, so it answers 403: it has no ' +
  'login of its own, and would show all locks to anybody. Put it behind your login and pass { hosts: [] }, with the ' +
  'names under which the page is opened. Or use serveUi, which has a secret';

const securityHeaders = {
  'content-security-policy': [
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'",
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
    "require-trusted-types-for 'script'; trusted-types 'none'",
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
  [ownAnswerHeader]: '1',
};

/**
 * Returns a request handler that serves a web page with the locks, waits, events, sessions and members of the cluster.
 * It works under any path, and has no login of its own: put it behind yours, and state that by passing `hosts`. It stops
 * with its provider, and costs next to nothing while the page is closed. See docs/monitoring.md#dashboard.
 *
 * @example
 * ```ts
 * import { uiHandler } from 'holdfast/dashboard';
 *
 * const ui = uiHandler(holdfast, { hosts: ['ops.example.org'] }); // for app.use('/locks', requireLogin, ui)
 * ```
 * @throws Synchronously: a TypeError for invalid arguments.
 */
export function uiHandler(provider: WatchedProvider, options: UiOptions = {}): UiHandler {
  checkArguments(provider, options);
  if (options.hosts !== undefined) return pageHandler(provider, options, { isAnyHost: false, secret: undefined });
  // A request through a proxy on this machine looks like a local one, so no request can be trusted.
  warnOnce(loginNotStated);
  return (_request, response) => {
    if (!response.headersSent) sendJson(response, 403, { error: loginNotStated } satisfies Refusal);
  };
}

/** `isAnyHost`: answers under every name, which is safe only with a `secret`. */
export function pageHandler(
  provider: WatchedProvider,
  options: UiOptions,
  { isAnyHost, secret }: { readonly isAnyHost: boolean } & Pick<SiteOptions, 'secret'>,
): UiHandler {
  checkArguments(provider, options);
  const { operate: canOperate = false } = options;
  const site = new Site(provider, { canOperate, secret, hosts: isAnyHost ? 'any' : checkHosts(options.hosts) });
  return (request, response) => void site.answer(request, response);
}

function checkArguments(provider: WatchedProvider, options: UiOptions): void {
  checkProvider(provider, 'uiHandler');
  checkKeys(options, ['operate', 'hosts'], 'uiHandler');
  const { operate: canOperate = false } = options;
  if (typeof canOperate !== 'boolean') throw wrongType('uiHandler({ operate }) must be true or false');
}

interface SiteOptions {
  readonly canOperate: boolean;
  readonly hosts: ReadonlySet<string> | 'any';
  /** Everything but the files of the page needs it. Undefined behind the login of an application. */
  readonly secret: string | undefined;
}

/** Finds the answer to each request. Only the end of a path counts, so the page works under any base path. */
class Site {
  readonly #provider: WatchedProvider;
  readonly #options: SiteOptions;
  readonly #dashboard: Dashboard;
  readonly #files: ReadonlyMap<string, PageFile> = readPageFiles();
  #open = 0;

  constructor(provider: WatchedProvider, options: SiteOptions) {
    this.#provider = provider;
    this.#options = options;
    this.#dashboard = new Dashboard(provider, systemClock, options);
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#open += 1;
    try {
      if (this.#options.hosts !== 'any') checkHost(request, this.#options.hosts);
      await this.#route(request, response);
    } catch (error) {
      const { status, text } = refusalOf(error);
      if (!response.headersSent) sendJson(response, status, { error: text } satisfies Refusal);
    } finally {
      this.#open -= 1;
    }
  }

  async #route(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = urlOf(request);
    const [folder = '', name = ''] = pathname.split('/').slice(-2);
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const file = this.#files.get(name === '' ? 'index.html' : name);
    if (isRead && file !== undefined) return send(response, 200, file);
    const isCall = folder === 'api' || folder === 'operate';
    if (isRead && (!isCall || wantsPage(request))) {
      // The files of the page are found only if its address ends in a slash.
      return void response.writeHead(302, { ...securityHeaders, location: `./${name}/` }).end();
    }
    if (this.#options.secret !== undefined) checkSecret(request, this.#options.secret);
    // After the secret, because the page takes every status but 401 as proof of it.
    if (this.#open > openMax) throw new RefusedRequest(503, 'too many requests at once; try again in a moment');
    if (folder === 'operate') return sendJson(response, 200, await this.#operate(name, request));
    if (!isRead) throw new RefusedRequest(405, 'use GET or HEAD');
    sendJson(response, 200, await this.#answerTo(name, searchParams));
  }

  #answerTo(apiPath: string, parameters: URLSearchParams): Promise<object> {
    switch (apiPath) {
      case 'overview':
        return this.#dashboard.overview();
      case 'locks': {
        const which = parameters.has('waiting') ? 'awaited' : 'all';
        return this.#dashboard.locks(parameters.get('prefix') ?? '', parameters.get('after') ?? undefined, which);
      }
      case 'lock':
        return this.#dashboard.lock(parameters.get('name') ?? '', parameters.get('request') ?? undefined);
      case 'sessions':
        return this.#dashboard.sessions(parameters.get('search') ?? '');
      case 'session-locks':
        return locksOf(this.#provider, systemClock, Number(parameters.get('session')));
      default:
        throw new RefusedRequest(404, 'unknown API path');
    }
  }

  async #operate(operation: string, request: IncomingMessage): Promise<object> {
    checkChange(request);
    if (!this.#options.canOperate) {
      throw new RefusedRequest(403, 'this page is read-only. It can make changes with the option { operate: true }');
    }
    const done = await operate(this.#provider, operation, await jsonBody(request));
    this.#dashboard.forgetAnswers();
    return done;
  }
}

/** Tells a base path such as `/api/locks` from a question: a browser opens it, or a framework has removed all of it. */
const wantsPage = ({ headers, url = '' }: IncomingMessage): boolean =>
  headers.accept?.includes('text/html') === true || /^\/?(\?|$)/.test(url);

/** Express removes the base path from `url` and keeps the whole in `originalUrl`. */
function urlOf(request: IncomingMessage): URL {
  const original: unknown = Reflect.get(request, 'originalUrl');
  const url = typeof original === 'string' ? original : (request.url ?? '/');
  const [path = '', query = ''] = url.split('?', 2);
  const whole = `http://page/${path.replace(/^\/+/, '')}?${query}`;
  if (URL.canParse(whole)) return new URL(whole);
  throw new RefusedRequest(400, 'the address is malformed');
}

const sendJson = (response: ServerResponse, status: number, body: object): void =>
  send(response, status, { type: 'application/json', content: Buffer.from(`${JSON.stringify(body)}\n`) });

function send(response: ServerResponse, status: number, { type, content }: PageFile): void {
  response.writeHead(status, { ...securityHeaders, 'content-type': type, 'content-length': content.length });
  response.end(content);
}
