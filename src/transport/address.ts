import { isIP } from 'node:net';
import { literalOf } from '../platform/index.ts';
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

const quote = (text: string): string => JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
