import type { X509Certificate } from 'node:crypto';
import { type CertificateOutline, extensionIds, hasDenoCertificates, outlineOf } from './certificate-extensions.ts';
import { type Certificates, dateMistake, isAmong } from './certificates.ts';

/** Bun and Deno have other TLS libraries, with other rules. */
const hasOpenSsl = !hasDenoCertificates && !('bun' in process.versions);

// These are DER in hex. RSA and ECDSA with SHA-256, SHA-384 or SHA-512, and Ed25519.
const usualSignature = /^(?:06092a864886f70d01010[bcd](?:0500)?|06082a8648ce3d04030[234]|06032b6570)$/;
/** The named curves P-256 and P-384, and Ed25519. */
const usualCurve = /^(?:06072a8648ce3d0201(?:06082a8648ce3d030107|06052b81040022)|06032b6570)$/;
const rsaKey = '06092a864886f70d0101010500';
const rsaBitsMin = 2_048;

/** Extensions that restrict nothing. The last three are links to policies, revocation lists and issuers. */
const descriptive: readonly string[] = ['551d0e', '551d23', '551d11', '551d20', '551d1f', '2b06010505070101'];

/**
 * Whether the certificate of a client has a chain of the usual kind, which TLS accepts. That saves a trial handshake, which
 * costs as much as a connection. False says nothing: TLS must then judge. This never decides whom a process trusts.
 */
export function hasPlainChain({ lineage, authorities, roots, options }: Certificates, wallMs: number): boolean {
  const top = lineage.at(-1);
  if (!hasOpenSsl || top === undefined || lineage.length < 2 || !isAmong(top, roots)) return false;
  if (String(options.ca).includes('BEGIN TRUSTED')) return false;
  // TLS looks for issuers by their names, and may choose another one of the same name.
  const strangers = lineage.reduce((rest, each) => rest.replace(String(each), ''), String(options.cert));
  if (strangers !== '') return false;
  const known = [...lineage, ...authorities.filter((each) => !isAmong(each, lineage))];
  const hasOwnName = ({ subject }: X509Certificate): boolean =>
    known.filter((each) => each.subject === subject).length === 1;
  return lineage.every(
    (each, depth) =>
      each.issuer === (lineage[depth + 1] ?? top).subject &&
      hasOwnName(each) &&
      dateMistake(each, wallMs) === undefined &&
      isPlain(each, depth),
  );
}

/** `depth`: 0 for the client's own certificate, 1 for its issuer, and so on. */
function isPlain(certificate: X509Certificate, depth: number): boolean {
  const { signatureAlgorithm, keyAlgorithm, extensions } = outlineOf(certificate);
  const hasUsualKey =
    keyAlgorithm === rsaKey
      ? (certificate.publicKey.asymmetricKeyDetails?.modulusLength ?? 0) >= rsaBitsMin
      : usualCurve.test(keyAlgorithm);
  if (!hasUsualKey || !usualSignature.test(signatureAlgorithm)) return false;
  return certificate.ca === depth > 0 && extensions.every((extension) => allows(extension, depth));
}

function allows({ id, isCritical, value }: CertificateOutline['extensions'][number], depth: number): boolean {
  switch (id) {
    case extensionIds.basicConstraints: {
      const pathLength = /^30060101ff0201([0-7].)$/.exec(value)?.[1];
      if (pathLength !== undefined) return depth - 1 <= Number.parseInt(pathLength, 16);
      return value === '3000' || value === '30030101ff';
    }
    case extensionIds.keyUsage:
      // The first bit allows signatures. For an authority, `ca` includes its key usage.
      return depth > 0 || /^030[23]..[89a-f]/.test(value);
    case extensionIds.extendedKeyUsage:
      // `readCertificates` has checked that of the client.
      return depth === 0;
    default:
      return descriptive.includes(id) && (!isCritical || id === extensionIds.alternativeNames);
  }
}
