import { join } from 'node:path';
import { usageFailure } from '../output/exit-codes.ts';

/** Where the certificates of a node or client are. Single files take precedence over those of the directory. */
export interface TlsSettings {
  readonly tlsDir?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly tlsCa?: string | undefined;
}

export const tlsKeys = ['tlsDir', 'tlsCert', 'tlsKey', 'tlsCa'] as const;

export interface NodeFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Undefined without any of the settings. */
export function nodeFiles({ tlsDir, tlsCert, tlsKey, tlsCa }: TlsSettings): NodeFiles | undefined {
  if ([tlsDir, tlsCert, tlsKey, tlsCa].every((each) => each === undefined)) return undefined;
  const fileOf = (given: string | undefined, name: string, flag: string): string => {
    if (given !== undefined) return given;
    if (tlsDir !== undefined) return join(tlsDir, name);
    throw usageFailure(`${flag}: expected the path of a file in PEM, as the other TLS files are given`);
  };
  return {
    cert: fileOf(tlsCert, 'tls.crt', '--tls-cert'),
    key: fileOf(tlsKey, 'tls.key', '--tls-key'),
    ca: fileOf(tlsCa, 'ca.crt', '--tls-ca'),
  };
}

/** The option `tls` of a client. With a directory alone, its certificate is optional. */
export function clientTls(settings: TlsSettings): string | { readonly ca: string } | undefined {
  const { tlsDir, tlsCert, tlsKey, tlsCa } = settings;
  if (tlsDir !== undefined && tlsCert === undefined && tlsKey === undefined && tlsCa === undefined) return tlsDir;
  const hasToken = tlsCa !== undefined && tlsCert === undefined && tlsKey === undefined && tlsDir === undefined;
  return hasToken ? { ca: tlsCa } : nodeFiles(settings);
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
