import { BlockList, isIP } from 'node:net';
import { TransportError } from './errors.ts';

/** An address to listen on or connect to. `host` is a name or an IP literal without brackets. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** RFC 1035 allows names of up to 253 characters. IP literals are shorter. */
const hostCharsMax = 253;

/**
 * Parses `host:port` or `[ipv6]:port`, with a port from 0 to 65535. Throws a `TransportError` (`INVALID_ADDRESS`) that
 * describes the mistake. `what` names the option in the message.
 */
export function parseAddress(text: string, what = 'address'): Address {
  const refuse = (why: string): TransportError =>
    new TransportError('INVALID_ADDRESS', `${what} ${quote(text)} ${why}; expected host:port or [ipv6]:port`);
  if (text.includes('://')) throw refuse('is a URL');
  const colon = text.lastIndexOf(':');
  if (colon < 0) throw refuse('has no port');
  const port = text.slice(colon + 1);
  if (!/^\d{1,5}$/.test(port) || Number(port) > 65_535) throw refuse('has no port between 0 and 65535');
  const host = text.slice(0, colon);
  if (host.startsWith('[') && host.endsWith(']')) {
    const literal = host.slice(1, -1);
    if (isIP(literal) !== 6) throw refuse('has no IPv6 address between its brackets');
    return { host: literal, port: Number(port) };
  }
  if (host.includes(':')) throw refuse('has an IPv6 address without brackets');
  if (host === '' || host.length > hostCharsMax || !/^[A-Za-z0-9._-]+$/.test(host)) throw refuse('has no valid host');
  return { host, port: Number(port) };
}

/** Whether `parseAddress` accepts the text. Addresses from other processes must be checked. */
export function isAddress(text: string): boolean {
  try {
    parseAddress(text);
    return true;
  } catch (error) {
    if (error instanceof TransportError) return false;
    throw error;
  }
}

/** The inverse of `parseAddress`. */
export const formatAddress = ({ host, port }: Address): string =>
  isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;

/**
 * The name that a TLS connection to `host` asks for (SNI), by which proxies route it. Undefined for an IP address, which
 * TLS does not allow there, just as the dot at the end of a name.
 */
export const serverNameOf = (host: string): string | undefined =>
  isIP(literalOf(host)) === 0 ? host.replace(/\.$/, '') : undefined;

/** All loopback addresses in any notation. IPv4-mapped IPv6 addresses match their IPv4 address. */
const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** Whether traffic to `host` stays on this machine. All names except `localhost` are assumed to leave it. */
export function isLoopback(host: string): boolean {
  const literal = literalOf(host);
  const family = isIP(literal);
  if (family !== 0) return loopback.check(literal, family === 4 ? 'ipv4' : 'ipv6');
  return /^localhost\.?$/i.test(host);
}

/**
 * The system also accepts short forms of IPv4 addresses, such as `127.1` and `0x7f000001`. The URL parser converts them
 * to the usual form.
 */
function literalOf(host: string): string {
  if (isIP(host) !== 0 || !/^\d/.test(host)) return host;
  const url = `http://${host}`;
  return URL.canParse(url) ? new URL(url).hostname : host;
}

const quote = (text: string): string => JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
