import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from './directory.ts';

export interface IssueOptions {
  /** Subject alternative names as OpenSSL writes them, such as `DNS:localhost`. */
  readonly names?: readonly string[];
  readonly days?: number;
  /** The extended key usage. */
  readonly purposes?: string;
}

/** The paths of the files in a directory that the option `tls` takes. */
export interface Issued {
  readonly directory: string;
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** A certificate authority for tests. It makes all certificates with OpenSSL. */
export class Authority implements Disposable {
  readonly #directory = temporaryDirectory();
  readonly directory: string = this.#directory.path;
  readonly ca: string;
  readonly #key: string;
  #count = 0;

  constructor(name = 'Test authority') {
    this.ca = join(this.directory, 'ca.pem');
    this.#key = join(this.directory, 'ca.key');
    openssl('req', '-x509', ...newKey, '-keyout', this.#key, '-out', this.ca, '-days', '30', '-subj', `/CN=${name}`);
  }

  /** Makes a key and a certificate in a directory of its own, or replaces those in `directory`. */
  issue(cn: string, options: IssueOptions = {}, directory = join(this.directory, `${++this.#count}`)): Issued {
    const { names = ['IP:127.0.0.1', 'DNS:localhost'], days = 30, purposes = 'serverAuth,clientAuth' } = options;
    mkdirSync(directory, { recursive: true });
    const [request, extensions] = [join(directory, 'request.pem'), join(directory, 'extensions')];
    const issued = {
      directory,
      cert: join(directory, 'tls.crt'),
      key: join(directory, 'tls.key'),
      ca: join(directory, 'ca.crt'),
    };
    // In a section of its own, a name can contain commas.
    const alternatives = names.map((name, at) => name.replace(':', `.${at}=`));
    const section = names.length === 0 ? [] : ['subjectAltName=@names', '[names]', ...alternatives];
    writeFileSync(extensions, [`extendedKeyUsage=${purposes}`, ...section, ''].join('\n'));
    openssl('req', ...newKey, '-keyout', issued.key, '-out', request, '-subj', `/CN=${cn}`);
    const signed = ['-CA', this.ca, '-CAkey', this.#key, '-CAcreateserial', '-extfile', extensions];
    openssl('x509', '-req', '-in', request, '-out', issued.cert, '-days', String(days), ...signed);
    writeFileSync(issued.ca, readFileSync(this.ca));
    return issued;
  }

  remove(): void {
    this.#directory.remove();
  }

  [Symbol.dispose](): void {
    this.remove();
  }
}

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

const openssl = (...words: readonly string[]): void => {
  execFileSync('openssl', words, { stdio: ['ignore', 'ignore', 'pipe'] });
};
