import { isIP } from 'node:net';

/** An address to listen on or connect to. `host` is a name or an IP literal without brackets. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The `refusal` quotes the text and says what was expected. Callers put the name of their option before it. */
export type ParsedAddress =
  | { readonly address: Address; readonly refusal?: undefined }
  | { readonly address?: undefined; readonly refusal: string };

/**
 * - `strict`: hosts that all nodes accept from each other.
 * - `lenient`: also what a person may type, such as `[127.0.0.1]` or a name that is not ASCII. The host is checked only
 *   when it is used.
 */
type HostRule = 'strict' | 'lenient';

/** Parses `host:port`, `[ipv6]:port` or `[ipv6%zone]:port`, with a port from 0 to 65535. Never throws. */
export function parseAddress(text: string, rule: HostRule = 'strict'): ParsedAddress {
  if (text.includes('://')) return refused(text, 'is a URL');
  const colon = text.lastIndexOf(':');
  if (colon < 0) return refused(text, 'has no port');
  const digits = text.slice(colon + 1);
  const port = Number(digits);
  if (!/^\d{1,5}$/.test(digits) || port > 65_535) return refused(text, 'has no port between 0 and 65535');
  const host = text.slice(0, colon);
  if (/:\d+\s*[,;\s]/.test(host)) return refused(text, 'has several addresses: split the list');
  if (host.startsWith('[') && host.endsWith(']')) {
    const literal = host.slice(1, -1);
    if (!isLiteral(literal, rule)) return refused(text, 'has no IPv6 address between its brackets');
    return { address: { host: literal, port } };
  }
  if (host.includes(':')) return refused(text, 'has an IPv6 address without brackets');
  return isName(host, rule) ? { address: { host, port } } : refused(text, 'has no valid host');
}

/** Whether `parseAddress` accepts the text. Addresses from other processes must be checked. */
export const isAddress = (text: string): boolean => parseAddress(text).address !== undefined;

/** The inverse of `parseAddress`. */
export const formatAddress = ({ host, port }: Address): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;

const isLiteral = (host: string, rule: HostRule): boolean =>
  isIP(host) === 6 || (rule === 'lenient' && /^[0-9a-fA-F:.]+(?:%[\w.:-]+)?$/.test(host));

/** RFC 1035 allows names of up to 253 characters. IPv4 addresses have the same form. */
const isName = (host: string, rule: HostRule): boolean =>
  rule === 'strict' ? /^[\w.-]{1,253}$/.test(host) : /^[^\s[\]]+$/.test(host);

function refused(text: string, why: string): ParsedAddress {
  const quoted = JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}...` : text);
  return { refusal: `${quoted} ${why}; expected host:port or [ipv6]:port` };
}
