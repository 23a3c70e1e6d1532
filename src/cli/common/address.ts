/** A network address, written `host:port`, `[v6]:port` or `[v6%zone]:port`. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Returns undefined unless the text is an address with a port from 0 to 65,535. */
export function addressIn(text: string): Address | undefined {
  const [, bracketed, plain, digits] =
    /^(?:\[([0-9a-fA-F:.]+(?:%[\w.:-]+)?)\]|([^\s:[\]]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  return host === undefined || port > 65_535 ? undefined : { host, port };
}

export const addressText = ({ host, port }: Address): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
