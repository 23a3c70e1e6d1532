import type { IncomingMessage } from 'node:http';
import { wrongType } from '../errors.ts';
import { RefusedRequest } from './refusal.ts';

/**
 * Allowed in `Host` wherever the server listens, because a tunnel leads to it under these names. This is a list of names
 * that users type, and not `isLoopback`: it is shown in refusals, and every further name must be asked for.
 */
const defaultHosts = ['localhost', '127.0.0.1', '[::1]'];

/** A name or address as it appears in the header `Host`, without a port. */
const hostPattern = /^([a-z0-9._-]{1,253}|\[[0-9a-f:.]{2,45}\])$/;

/** Returns the names under which the page may be opened: these and the default ones. Throws a TypeError. */
export function checkHosts(hosts: unknown): ReadonlySet<string> {
  if (hosts === undefined) return new Set(defaultHosts);
  if (!Array.isArray(hosts)) throw wrongType("hosts must be an array of names, such as ['ops.example.org']");
  const names = hosts.map((host: unknown) => {
    const name = typeof host === 'string' ? host.toLowerCase() : '';
    if (hostPattern.test(name)) return name;
    throw wrongType(`hosts: expected a name without scheme and port, such as "ops.example.org", not ${quoted(host)}`);
  });
  return new Set([...defaultHosts, ...names]);
}

/**
 * Refuses requests for another host. A foreign page can let its own name resolve to this server, and would then be
 * allowed to read the answers; its requests still have its own name as `Host`.
 */
export function checkHost(request: IncomingMessage, hosts: ReadonlySet<string>): void {
  const name = hostOf(request).replace(/:\d*$/, '');
  if (hosts.has(name)) return;
  const known = [...hosts].join(', ');
  throw new RefusedRequest(
    421,
    `this page is served for ${known}, not for ${quoted(name)}. If the name is yours, add it to the option "hosts", or give holdfast serve a secret with --ui-token-file`,
  );
}

/**
 * Refuses changes that another web page may have caused. Browsers name the origin of the page in each POST request, and
 * let no foreign page send JSON without asking this server first.
 */
export function checkChange(request: IncomingMessage): void {
  const { origin, 'content-type': type = '', 'sec-fetch-site': site } = request.headers;
  const host = hostOf(request);
  if (request.method !== 'POST') throw new RefusedRequest(405, 'use POST for changes');
  if (!/^application\/json\s*(;|$)/i.test(type)) {
    throw new RefusedRequest(415, 'send the change as JSON, with "content-type: application/json"');
  }
  if (origin === undefined) {
    throw new RefusedRequest(
      403,
      'the Origin header is missing. Programs should use the command line or the API of holdfast',
    );
  }
  const from = URL.canParse(origin) ? new URL(origin).host : '';
  const isSame = from !== '' && from === host.replace(/:(80|443)$/, '');
  if (isSame && (site === undefined || site === 'same-origin')) return;
  throw new RefusedRequest(
    403,
    `changes are accepted only from this page at ${quoted(host)}, not from ${quoted(origin)}. A reverse proxy must pass the Host header unchanged`,
  );
}

/** HTTP/2 has the pseudo-header `:authority` in place of `Host`. */
function hostOf({ headers }: IncomingMessage): string {
  const host = headers.host ?? headers[':authority'];
  return typeof host === 'string' ? host.toLowerCase() : '';
}

const quoted = (value: unknown): string => {
  const text = JSON.stringify(value) ?? String(value);
  return text.length > 80 ? `${text.slice(0, 80)}...` : text;
};
