import { BlockList, isIP } from 'node:net';

/**
 * Whether traffic to `host` stays on this machine: an address of 127.0.0.0/8 or `::1` in any notation, without brackets,
 * or `localhost`. All other names are assumed to leave it, whatever they resolve to.
 */
export function isLoopback(host: string): boolean {
  const literal = literalOf(host);
  const family = isIP(literal);
  if (family !== 0) return family === 4 ? literal.startsWith('127.') : loopback.check(literal, 'ipv6');
  return /^localhost\.?$/i.test(host);
}

/**
 * The system also accepts short forms of IPv4 addresses, such as `127.1` and `0x7f000001`. Returns their usual form, and
 * any other host as it is.
 */
export function literalOf(host: string): string {
  if (isIP(host) !== 0 || !/^\d[\w.]*$/.test(host)) return host;
  const url = `http://${host}`;
  return URL.canParse(url) ? new URL(url).hostname : host;
}

/** IPv4-mapped IPv6 addresses match their IPv4 address. */
const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');
