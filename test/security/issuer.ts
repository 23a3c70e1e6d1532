import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../support/directory.ts';

/** A certificate and its key, in PEM. */
export interface Pair {
  readonly cert: string;
  readonly key: string;
}

export interface PairOptions {
  /** Absent: it signs itself. */
  readonly by?: Pair;
  readonly key?: string;
  /** Lines of a section of OpenSSL. Without any, the certificate has version 1. */
  readonly extensions?: readonly string[];
  /** Days from now. */
  readonly from?: number;
  readonly to?: number;
}

export const ofAuthority = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign'];
export const ofNodeA = ['subjectAltName=URI:holdfast:node:a,IP:127.0.0.1'];

export const pemOf = ({ privateKey }: { readonly privateKey: KeyObject }): string =>
  String(privateKey.export({ type: 'pkcs8', format: 'pem' }));

export const keyOn = (namedCurve: string): string => pemOf(generateKeyPairSync('ec', { namedCurve }));

const settings = `[ca]
default_ca=all
[all]
database=database
rand_serial=yes
new_certs_dir=.
default_md=sha256
policy=policy
[policy]
commonName=supplied
[extensions]`;

/** Makes unusual certificates with OpenSSL: of any dates, extensions and keys, and in chains. */
export class Issuer {
  readonly #directory = temporaryDirectory();
  readonly directory: string = this.#directory.path;
  /** Each start of OpenSSL takes time. */
  readonly #requests = new Map<string, Buffer>();

  issue(name: string, { by, key = keyOn('P-256'), extensions = [], from = -1, to = 90 }: PairOptions = {}): Pair {
    this.write('settings', [settings, ...extensions, ''].join('\n'));
    this.write('database', '');
    this.write('key', key);
    this.write('signer.key', by?.key ?? key);
    const request =
      this.#requests.get(name + key) ?? this.openssl(['req', '-new', '-key', 'key', '-subj', `/CN=${name}`]);
    this.#requests.set(name + key, request);
    this.write('request', request);
    const words = ['ca', '-batch', '-notext', '-config', 'settings', '-in', 'request', '-keyfile', 'signer.key'];
    words.push('-startdate', dateIn(from), '-enddate', dateIn(to));
    words.push(...(by === undefined ? ['-selfsign'] : ['-cert', this.write('signer.crt', by.cert)]));
    if (extensions.length > 0) words.push('-extensions', 'extensions');
    return { cert: String(this.openssl(words)), key };
  }

  /** Returns the path. */
  write(name: string, content: string | Buffer): string {
    const path = join(this.directory, name);
    writeFileSync(path, content);
    return path;
  }

  openssl(words: readonly string[], input = ''): Buffer {
    return execFileSync('openssl', words, { cwd: this.directory, stdio: 'pipe', ...(input === '' ? {} : { input }) });
  }

  remove(): void {
    this.#directory.remove();
  }
}

const dateIn = (days: number): string =>
  new Date(Date.now() + days * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, '');
