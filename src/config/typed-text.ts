import { isIPv6 } from 'node:net';

const switches: ReadonlyMap<string, boolean> = new Map([
  ['true', true],
  ['1', true],
  ['false', false],
  ['0', false],
]);

/** Reads `true`, `false`, `1` or `0`, in any letter case. Undefined for any other text. */
export const switchIn = (text: string): boolean | undefined => switches.get(text.toLowerCase());

/** A key or value in a file can have megabytes. */
export const shortened = (text: string): string => (text.length > 500 ? `${text.slice(0, 500)}...` : text);

/** A wrong value for a message. Control characters are escaped, and the user and password of a URL are left out. */
export const quoted = (text: string): string => JSON.stringify(shortened(text.replace(/:\/\/.*@/s, '://...@')));

/** Like `quoted`, for `host:port` or `id=host:port`. If an IPv6 address lacks its brackets, it says so. */
export function quotedAddress(text: string): string {
  const address = text.slice(text.indexOf('=') + 1);
  const [, host = '', port] = /^(.*):(\d{1,5})$/.exec(address) ?? [];
  if (!isIPv6(host) && !isIPv6(address)) return quoted(text);
  const example = isIPv6(host) ? `[${host}]:${port}` : `[${address}]:7400`;
  return `${quoted(text)}: write an IPv6 address in brackets, as in ${example}`;
}
