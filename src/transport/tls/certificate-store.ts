import {
  type Clock,
  LoggedReasons,
  type Logger,
  LogLimit,
  messageOf,
  repeat,
  report,
  type Timer,
} from '../../platform/index.ts';
import { droppedHosts, faultsOf, objectionTo } from './certificate-faults.ts';
import { type CertificateSources, filesAt, filesNowAt } from './certificate-sources.ts';
import {
  type CertificateFiles,
  type Certificates,
  type CertificateUse,
  certificateError,
  readCertificates,
} from './certificates.ts';

/** How often the files are read again, in milliseconds. */
const pollMs = 10_000;

/** A warning is logged once a day from this time on before a certificate expires. */
const warningMs = 30 * 24 * 3_600_000;
const dayMs = 24 * 3_600_000;

interface ReloadDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * The certificates in force. The files are read again regularly. They replace the current ones only after a handshake in
 * memory has shown that they work as well, so a mistake in a renewal cannot stop a node.
 */
export class CertificateStore {
  readonly #sources: CertificateSources;
  readonly #use: CertificateUse;
  #current: Certificates;
  #files: CertificateFiles;
  readonly #listeners = new Set<() => void>();
  readonly #loggedErrors = new LoggedReasons();
  #refusal: string | undefined;
  /** Remembers only the last kind of warning, so a change of the kind is logged at once. */
  readonly #expiryWarnings = new LogLimit({ periodMs: dayMs, keysMax: 1 });
  #reloading: Promise<void> = Promise.resolve();

  /** Throws an Error if a file cannot be read, or if `readCertificates` refuses them. Call `verify` next. */
  constructor(sources: CertificateSources, use: CertificateUse, wallMs: number = Date.now()) {
    this.#sources = sources;
    this.#use = use;
    this.#files = filesAt(sources);
    this.#current = readCertificates(this.#files, use, wallMs);
  }

  /** Lets TLS judge the first files. Rejects if the process cannot work with them, and warns if some connections fail. */
  async verify(logger: Logger): Promise<void> {
    const faults = await faultsOf(this.#current, this.#use);
    const fatal = faults.find(({ severity }) => severity === 'fatal');
    const { expiresAt = Number.POSITIVE_INFINITY } = this.#current;
    if (fatal !== undefined) throw certificateError(fatal.text, expiresAt <= Date.now());
    const reasons = new Set(faults.filter(({ severity }) => severity === 'warning').map(({ text }) => text));
    for (const reason of reasons) {
      report(logger, { logLevel: 'warn', text: `some TLS connections will fail: ${reason}`, about: { option: 'tls' } });
    }
  }

  /** Why the files on the disk are not in force; undefined if they are. */
  get refusal(): string | undefined {
    return this.#refusal;
  }

  get current(): Certificates {
    return this.#current;
  }

  /**
   * Reads the files again from time to time, until the result is cancelled. `onChange` is called when others are in force.
   * A process of a fleet and its node both watch the same store.
   */
  watch(deps: ReloadDeps, onChange: () => void): Timer {
    const polling = repeat(deps.clock, pollMs, () => this.reload(deps));
    this.#listeners.add(onChange);
    this.#warn(deps.clock.wall(), deps.logger);
    const cancel = (): void => {
      this.#listeners.delete(onChange);
      polling.cancel();
    };
    return { cancel };
  }

  /** Reads the files at once. Never rejects: after a mistake, which is logged once, the former certificates stay. */
  reload(deps: ReloadDeps): Promise<void> {
    // One after the other, or files that were read earlier could replace those that were read later.
    this.#reloading = this.#reloading.then(() => this.#reload(deps));
    return this.#reloading;
  }

  async #reload({ clock, logger }: ReloadDeps): Promise<void> {
    try {
      const files = await filesNowAt(this.#sources, this.#files);
      if (!areSame(files, this.#files)) {
        const next = readCertificates(files, this.#use, clock.wall());
        const objection = await objectionTo(next, {
          current: this.#current,
          use: this.#use,
          isInUse: this.#listeners.size > 0,
        });
        if (objection !== undefined) throw new Error(objection);
        this.#warnOfDroppedHosts(next, logger);
        this.#current = next;
        this.#files = files;
        logger.info({ expires: shownDate(next.expiresAt) }, 'other TLS certificates are in force');
        for (const onChange of this.#listeners) onChange();
      }
      this.#loggedErrors.clear();
      this.#refusal = undefined;
    } catch (error) {
      const text = messageOf(error);
      this.#refusal = text;
      if (this.#loggedErrors.admit(text))
        logger.error({ reason: text }, 'the new TLS files are invalid: the previous ones stay in effect');
    }
    this.#warn(clock.wall(), logger);
  }

  /** No reason to refuse the files, because that is also how a host is given up on purpose. */
  #warnOfDroppedHosts(next: Certificates, logger: Logger): void {
    const hosts = this.#use.kind === 'node' ? droppedHosts(next, this.#current) : [];
    if (hosts.length === 0) return;
    const text = `the new TLS certificate is not for ${hosts.join(' or ')} any more: clients that connect there will refuse this node`;
    logger.warn({ hosts }, text);
  }

  /** Once a day, and at once when the certificate expires. */
  #warn(wallMs: number, logger: Logger): void {
    const { expiresAt } = this.#current;
    if (expiresAt === undefined || expiresAt - wallMs > warningMs) return;
    const hasExpired = wallMs >= expiresAt;
    if (!this.#expiryWarnings.admit(wallMs, hasExpired ? 'expired' : 'expiring')) return;
    const about = { expires: shownDate(expiresAt) };
    if (hasExpired) logger.error(about, 'the TLS certificate has expired, and new connections fail: replace its files');
    else logger.warn(about, 'the TLS certificate expires soon: replace its files');
  }
}

const areSame = (one: CertificateFiles, other: CertificateFiles): boolean =>
  one.ca.equals(other.ca) && isSame(one.cert, other.cert) && isSame(one.key, other.key);

const isSame = (one: Buffer | undefined, other: Buffer | undefined): boolean =>
  one === undefined || other === undefined ? one === other : one.equals(other);

const shownDate = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString();
