import { asFlag, type TlsSettings, tlsFiles } from '../../config/index.ts';

export const tlsKeys = ['tlsDir', 'tlsCert', 'tlsKey', 'tlsCa'] as const;

/** The option `tls` of a client. With a directory alone, its certificate is optional. */
export function clientTls(settings: TlsSettings): string | { readonly ca: string } | undefined {
  const { tlsDir, tlsCert, tlsKey, tlsCa } = settings;
  if (tlsDir !== undefined && tlsCert === undefined && tlsKey === undefined && tlsCa === undefined) return tlsDir;
  const hasToken = tlsCa !== undefined && tlsCert === undefined && tlsKey === undefined && tlsDir === undefined;
  return hasToken ? { ca: tlsCa } : tlsFiles(settings, asFlag);
}

type TlsKey = (typeof tlsKeys)[number];

const keysOfFile: ReadonlyMap<string, TlsKey> = new Map([
  ['tls.cert', 'tlsCert'],
  ['tls.key', 'tlsKey'],
  ['tls.ca', 'tlsCa'],
]);

/**
 * What the user typed for one file of the library's option, such as `tls.key`, or for all of `tls`. Undefined for other
 * options. `givenAs` names a setting if the user has given it.
 */
export function tlsNames(option: string, givenAs: (key: TlsKey) => string | undefined): string | undefined {
  const key = keysOfFile.get(option);
  if (key === undefined && option !== 'tls') return undefined;
  const names = key === undefined ? tlsKeys.map(givenAs) : [givenAs(key) ?? givenAs('tlsDir')];
  return names.filter((name) => name !== undefined).join(', ') || '--tls-dir';
}
