import type { Metadata } from '@grpc/grpc-js';

/** As HTTP defines it for bearer tokens. Release 0.1.0 ignores it. */
const header = 'authorization';
const scheme = 'Bearer ';

export const addToken = (headers: Metadata, token: string): void => headers.set(header, `${scheme}${token}`);

export function tokenIn(headers: Metadata): string | undefined {
  const [value] = headers.get(header);
  return typeof value === 'string' && value.startsWith(scheme) ? value.slice(scheme.length) : undefined;
}
