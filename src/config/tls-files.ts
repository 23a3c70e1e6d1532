import { join } from 'node:path';
import { wrongType } from '../errors.ts';
import type { Spelling } from './setting-names.ts';

/** Where the certificates of a node or client are. Single files take precedence over those of the directory. */
export interface TlsSettings {
  readonly tlsDir?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly tlsCa?: string | undefined;
}

export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Undefined without any of the settings. */
export function tlsFiles({ tlsDir, tlsCert, tlsKey, tlsCa }: TlsSettings, spell: Spelling): TlsFiles | undefined {
  if ([tlsDir, tlsCert, tlsKey, tlsCa].every((each) => each === undefined)) return undefined;
  const fileOf = (given: string | undefined, name: string, key: string): string => {
    if (given !== undefined) return given;
    if (tlsDir !== undefined) return join(tlsDir, name);
    throw wrongType(`${spell(key)}: expected the path of a file in PEM, as the other TLS files are given`);
  };
  return {
    cert: fileOf(tlsCert, 'tls.crt', 'tlsCert'),
    key: fileOf(tlsKey, 'tls.key', 'tlsKey'),
    ca: fileOf(tlsCa, 'ca.crt', 'tlsCa'),
  };
}
