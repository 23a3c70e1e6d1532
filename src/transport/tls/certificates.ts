import type { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { messageOf } from '../../platform/index.ts';
import { hasDenoCertificates, purposesIn } from './certificate-extensions.ts';
import { certificatesIn, type PemCertificate, privateKeyIn } from './pem.ts';

/** The contents of the files of the option `tls`. */
export interface CertificateFiles {
  readonly ca: Buffer;
  /** Clients with a token need no certificate. */
  readonly cert: Buffer | undefined;
  readonly key: Buffer | undefined;
}

/** A certificate with its key, and the authorities that are trusted. `faultsOf` says whether they work. */
export interface Certificates {
  /** As `node:tls` takes them. */
  readonly options: SecureContextOptions;
  readonly context: SecureContext;
  /** The certificate of this process, followed by its issuers in `cert` and `ca`. Empty without a certificate. */
  readonly lineage: readonly X509Certificate[];
  /** All certificates in `ca`. */
  readonly authorities: readonly X509Certificate[];
  /** Those of them at which TLS lets a chain end. An intermediate authority is not enough. */
  readonly roots: readonly X509Certificate[];
  /** When the first certificate of the chain expires, in milliseconds since 1970. Undefined without a certificate. */
  readonly expiresAt: number | undefined;
  /**
   * Whether the certificate of an open connection, which TLS has accepted earlier, descends from one of the roots. As in
   * TLS, its chain may use `ca` and what the other side has sent, but not the chain of this process.
   */
  trusts(certificate: X509Certificate): boolean;
}

export type CertificateUse = { readonly kind: 'client' } | NodeUse;

export interface NodeUse {
  readonly kind: 'node';
  /** Why the certificate does not prove the id of the node to the others. */
  readonly refusal: (certificate: X509Certificate) => string | undefined;
  /** The host that the node advertises, if it is known. */
  readonly host?: string | undefined;
  /** The node can work without any TLS connection, because it does not listen or allows plaintext. */
  readonly isTlsOptional?: boolean | undefined;
}

/** Purposes in the extended key usage of a certificate. */
const purposes = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2' } as const;

const chainMax = 10;

/**
 * Reads the files, and checks the first certificate alone: its key, purposes, node and dates. Its chain is left to a
 * handshake, see `faultsOf`. Throws an Error that says what is wrong and what to do.
 */
export function readCertificates(files: CertificateFiles, use: CertificateUse, wallMs: number): Certificates {
  const inCa = certificatesIn(files.ca, 'ca');
  const authorities = inCa.map(({ certificate }) => certificate);
  const roots = inCa.filter(isRoot).map(({ certificate }) => certificate);
  const own = files.cert && files.key && ownCertificate(files.cert, files.key);
  if (own !== undefined) checkOwn(own.certificate, use, wallMs);
  const options: SecureContextOptions = { ca: textsOf(inCa), minVersion: 'TLSv1.2', ...own?.options };
  const known = [...authorities, ...(own?.chain ?? [])];
  const generations = own === undefined ? [] : generationsOf(own.certificate, known, roots);
  // Of several copies of an authority, TLS uses one that is valid.
  const ends = generations.map((copies) => Math.max(...copies.map(({ validTo }) => Date.parse(validTo))));
  return {
    options,
    context: contextOf(options),
    lineage: generations.flat(),
    authorities,
    roots,
    expiresAt: own === undefined ? undefined : Math.min(...ends),
    trusts: (other) =>
      generationsOf(other, [...authorities, ...sentWith(other)], roots)
        .flat()
        .some((each) => isAmong(each, roots)),
  };
}

export const isAmong = (certificate: X509Certificate, others: readonly X509Certificate[]): boolean =>
  others.some(({ raw }) => raw.equals(certificate.raw));

/** Why a certificate is not valid at this time; undefined if it is. */
export function dateMistake({ subject, validFrom, validTo }: X509Certificate, wallMs: number): string | undefined {
  const shown = `the certificate "${oneLine(subject)}"`;
  if (Date.parse(validTo) <= wallMs) return `${shown} expired on ${validTo}`;
  if (Date.parse(validFrom) <= wallMs) return undefined;
  return `${shown} is not valid before ${validFrom}: check the clock of this machine`;
}

/** The error for the certificates of this process. If one has expired, it has the code that TLS uses for that. */
export const certificateError = (text: string, hasExpired: boolean): Error =>
  Object.assign(new Error(text), hasExpired ? { code: 'CERT_HAS_EXPIRED' } : {});

/** Node.js gives no subject for a certificate that has only alternative names. */
export const oneLine = (name: string | undefined): string => (name ?? '').split('\n').join(', ');

const isRoot = ({ certificate, text }: PemCertificate): boolean =>
  certificate.subject === certificate.issuer || text.startsWith('-----BEGIN TRUSTED');

/** A single root is trusted for all purposes, whatever its `TRUSTED CERTIFICATE` says. */
const textsOf = (inCa: readonly PemCertificate[]): string[] =>
  inCa.map(({ certificate, text }) =>
    inCa.length === 1 && certificate.subject === certificate.issuer ? String(certificate) : text,
  );

interface OwnCertificate {
  readonly certificate: X509Certificate;
  readonly chain: readonly X509Certificate[];
  readonly options: Pick<SecureContextOptions, 'cert' | 'key'>;
}

function ownCertificate(certFile: Buffer, keyFile: Buffer): OwnCertificate {
  const [{ certificate }, ...rest] = certificatesIn(certFile, 'cert');
  const chain = rest.map((each) => each.certificate);
  const key = privateKeyIn(keyFile);
  if (!certificate.checkPrivateKey(key)) {
    throw new Error(
      chain.some((each) => each.checkPrivateKey(key))
        ? 'cert: the certificate that belongs to the key must come first, before those of its authorities'
        : 'key: expected the private key of the certificate in cert, got another',
    );
  }
  const cert = [certificate, ...chain].map(String).join('');
  return { certificate, chain, options: { cert, key: key.export({ type: 'pkcs8', format: 'pem' }) } };
}

function checkOwn(certificate: X509Certificate, use: CertificateUse, wallMs: number): void {
  checkPurpose(certificate, use.kind);
  const refusal = use.kind === 'node' ? use.refusal(certificate) : undefined;
  if (refusal !== undefined) throw new Error(`cert: other nodes would refuse this node: ${refusal}`);
  const mistake = dateMistake(certificate, wallMs);
  if (mistake !== undefined) throw certificateError(`cert: ${mistake}`, Date.parse(certificate.validTo) <= wallMs);
}

/** Nodes connect to each other, so their certificate is used on both sides. */
function checkPurpose(certificate: X509Certificate, use: 'node' | 'client'): void {
  const keyUsage = hasDenoCertificates ? purposesIn(certificate) : certificate.keyUsage;
  if (keyUsage === undefined) return;
  const needed = use === 'node' ? (['server', 'client'] as const) : (['client'] as const);
  const missing = needed.find((each) => !keyUsage.includes(purposes[each]));
  if (missing === undefined) return;
  throw new Error(
    `cert: the certificate is not for TLS ${missing}s: its extended key usage needs ${needed.map((each) => `${each}Auth`).join(' and ')}`,
  );
}

function contextOf(options: SecureContextOptions): SecureContext {
  try {
    return createSecureContext(options);
  } catch (error) {
    throw new Error(
      `cert: TLS refuses the certificate (${messageOf(error)}): get one with a stronger key or signature`,
    );
  }
}

/**
 * A certificate, those that have signed it, those that have signed these, and so on up to a root. This never decides
 * whether a connection is accepted. It is needed because Node.js does not tell which chain TLS has verified.
 */
function generationsOf(
  certificate: X509Certificate,
  known: readonly X509Certificate[],
  roots: readonly X509Certificate[],
): readonly (readonly X509Certificate[])[] {
  const generations: (readonly X509Certificate[])[] = [];
  let rest = known;
  let last: readonly X509Certificate[] = [certificate];
  while (last.length > 0 && generations.length < chainMax) {
    generations.push(last);
    if (last.some((each) => isAmong(each, roots))) break;
    const issued = last;
    const issuers = rest.filter((other) =>
      issued.some((each) => each.checkIssued(other) && each.verify(other.publicKey)),
    );
    rest = rest.filter((other) => !issuers.includes(other));
    last = issuers;
  }
  return generations;
}

/** The issuers that the other side has sent along. Node.js 26.8 shows none. */
function sentWith(certificate: X509Certificate): readonly X509Certificate[] {
  const chain: X509Certificate[] = [];
  let next = certificate.issuerCertificate;
  while (next !== undefined && chain.length < chainMax) {
    chain.push(next);
    next = next.issuerCertificate;
  }
  return chain;
}
