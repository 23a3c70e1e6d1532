import { existsSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { textIn } from '../../files/index.ts';
import { type Clock, type Logger, messageOf, type Timer } from '../../platform/index.ts';
import { type CertificateFiles, type Certificates, type CertificateUse, checkCertificates } from './certificates.ts';

/** Where certificates are: each is a path, or the text of a file in PEM. */
export interface CertificateSources {
  readonly ca: string;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/** How often the files are read again, in milliseconds. */
const pollMs = 10_000;

/** A warning is logged once a day from this time on before a certificate expires. */
const warningMs = 30 * 24 * 3_600_000;
const dayMs = 24 * 3_600_000;

/** The files in a directory, as Kubernetes secrets of type `kubernetes.io/tls` and cert-manager name them. */
export const sourcesIn = (directory: string): CertificateSources => ({
  ca: join(directory, 'ca.crt'),
  cert: join(directory, 'tls.crt'),
  key: join(directory, 'tls.key'),
});

/** The same for a client, which needs only `ca.crt`. */
export function clientSourcesIn(directory: string): CertificateSources {
  const { ca, cert, key } = sourcesIn(directory);
  return cert !== undefined && existsSync(cert) ? { ca, cert, key } : { ca };
}

/**
 * The certificates in force. The files are read again regularly. Only a complete and valid set replaces the current one,
 * so a mistake in a renewal cannot stop a node that works.
 */
export class CertificateStore {
  readonly #sources: CertificateSources;
  readonly #use: CertificateUse;
  #current: Certificates;
  #files: CertificateFiles;
  #onChange: (() => void) | undefined;
  #timer: Timer | undefined;
  #lastError = '';
  #warnedAt = Number.NEGATIVE_INFINITY;
  /** Whether the last warning said that the certificate has expired. */
  #wasExpired = false;

  /** Throws an Error if a file cannot be read, or if `checkCertificates` refuses them. */
  constructor(sources: CertificateSources, use: CertificateUse, wallMs: number = Date.now()) {
    this.#sources = sources;
    this.#use = use;
    this.#files = filesOf(sources, readFileSync);
    this.#current = checkCertificates(this.#files, use, wallMs);
  }

  get current(): Certificates {
    return this.#current;
  }

  /** Reads the files again from time to time, until `close`. `onChange` is called when others are in force. */
  watch({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }, onChange: () => void): void {
    this.#onChange = onChange;
    const poll = async (): Promise<void> => {
      await this.reload({ clock, logger });
      if (this.#onChange !== undefined) this.#timer = clock.after(pollMs, () => void poll());
    };
    this.#timer = clock.after(pollMs, () => void poll());
    this.#warn(clock.wall(), logger);
  }

  close(): void {
    this.#onChange = undefined;
    this.#timer?.cancel();
  }

  /** Reads the files at once. Never rejects: after a mistake, which is logged once, the former certificates stay. */
  async reload({ clock, logger }: { readonly clock: Clock; readonly logger: Logger }): Promise<void> {
    try {
      const contents = new Map<string, Buffer>();
      for (const path of Object.values(this.#sources)) {
        if (isPath(path)) contents.set(path, await readFile(path));
      }
      const files = filesOf(this.#sources, (path) => contents.get(path) ?? Buffer.alloc(0));
      if (!areSame(files, this.#files)) {
        this.#current = checkCertificates(files, this.#use, clock.wall());
        this.#files = files;
        logger.info({ expires: shownDate(this.#current.expiresAt) }, 'other TLS certificates are in force');
        this.#onChange?.();
      }
      this.#lastError = '';
    } catch (error) {
      const text = messageOf(error);
      if (text !== this.#lastError)
        logger.error({ reason: text }, 'the TLS files are wrong: the former ones stay in force');
      this.#lastError = text;
    }
    this.#warn(clock.wall(), logger);
  }

  /** Once a day, and at once when the certificate expires. */
  #warn(wallMs: number, logger: Logger): void {
    const { expiresAt } = this.#current;
    if (expiresAt === undefined || expiresAt - wallMs > warningMs) return;
    const hasExpired = wallMs >= expiresAt;
    if (hasExpired === this.#wasExpired && wallMs - this.#warnedAt < dayMs) return;
    this.#warnedAt = wallMs;
    this.#wasExpired = hasExpired;
    const about = { expires: shownDate(expiresAt) };
    if (hasExpired) logger.error(about, 'the TLS certificate has expired, and new connections fail: replace its files');
    else logger.warn(about, 'the TLS certificate expires soon: replace its files');
  }
}

const isPath = (source: string | undefined): source is string => source !== undefined && !source.includes('-----BEGIN');

function filesOf(sources: CertificateSources, read: (path: string) => Buffer): CertificateFiles {
  const contentOf = (source: string): Buffer => (isPath(source) ? plain(read(source), source) : Buffer.from(source));
  const { ca, cert, key } = sources;
  return {
    ca: contentOf(ca),
    cert: cert === undefined ? undefined : contentOf(cert),
    key: key === undefined ? undefined : contentOf(key),
  };
}

/** PEM in UTF-16 or with a byte-order mark becomes plain text. DER stays as it is. */
function plain(bytes: Buffer, path: string): Buffer {
  const isWideText = bytes.length > 1 && (bytes[0] === 0 || bytes[1] === 0 || (bytes[0] ?? 0) >= 0xfe);
  return isWideText ? Buffer.from(textIn(bytes, path)) : bytes;
}

const areSame = (one: CertificateFiles, other: CertificateFiles): boolean =>
  one.ca.equals(other.ca) && isSame(one.cert, other.cert) && isSame(one.key, other.key);

const isSame = (one: Buffer | undefined, other: Buffer | undefined): boolean =>
  one === undefined || other === undefined ? one === other : one.equals(other);

const shownDate = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString();
