import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';

/** A certificate, and its text. The text of a `TRUSTED CERTIFICATE` also says what it is trusted for. */
export interface PemCertificate {
  readonly certificate: X509Certificate;
  readonly text: string;
}

const certificateStart = /^-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----/;
const wholeBlock = /^-----BEGIN [A-Z0-9 ]+-----[^-]+-----END [A-Z0-9 ]+-----/;

/**
 * Reads the certificates in PEM, or one in DER. Like `node:tls`, it skips comments, keys and other blocks. Unlike it, it
 * refuses a damaged certificate instead of ignoring the rest of the file. Errors never quote the file.
 */
export function certificatesIn(bytes: Buffer, what: 'cert' | 'ca'): readonly [PemCertificate, ...PemCertificate[]] {
  const text = bytes.toString('latin1');
  const found: PemCertificate[] = [];
  let damaged = 0;
  for (const { 0: start, index } of text.matchAll(/-----BEGIN[^\r\n-]*(?:-----)?/g)) {
    const isOtherBlock = start.endsWith('-----') && !certificateStart.test(start);
    if (isOtherBlock) continue;
    const [block = ''] = wholeBlock.exec(text.slice(index)) ?? [];
    const certificate = block === '' ? undefined : parsed(block);
    if (certificate !== undefined) found.push({ certificate, text: block });
    else if (!isComment(text, index)) damaged += 1;
    // A file of nothing but beginnings must not take long.
    if (damaged > damagedMax) break;
  }
  if (damaged > 0) {
    const counts = `${found.length + damaged} certificates begin, and ${found.length} are complete`;
    throw new Error(`${what}: ${lineMistakeIn(text) ?? `${counts}: the file is cut short or damaged`}`);
  }
  const [first, ...rest] = found;
  if (first !== undefined) return [first, ...rest];
  const inDer = text.includes('-----BEGIN') ? undefined : parsed(bytes);
  if (inDer !== undefined) return [{ certificate: inDer, text: String(inDer) }];
  const got = text.includes('BEGIN CERTIFICATE-----') ? 'one only within a comment' : contentOf(bytes);
  throw new Error(`${what}: ${lineMistakeIn(text) ?? `expected a certificate in PEM, got ${got}`}`);
}

/** Reads the first private key in PEM, or one in DER. Errors never quote the file. */
export function privateKeyIn(bytes: Buffer): KeyObject {
  const text = bytes.toString('latin1');
  // Deno refuses a file with anything besides the key, even a blank line.
  const [keyAlone = ''] = /^-----BEGIN [A-Z ]*PRIVATE KEY-----[^-]+-----END [A-Z ]+-----/m.exec(text) ?? [];
  const pemForms = [{ format: 'pem' }, { format: 'pem', key: keyAlone }] as const;
  const forms = text.includes('-----BEGIN') ? pemForms : derForms;
  for (const form of forms) {
    try {
      // `node:tls` tries the empty passphrase, too.
      return createPrivateKey({ key: bytes, passphrase: '', ...form });
    } catch {
      // The reasons of OpenSSL differ between its versions, and mostly say "unsupported".
    }
  }
  if (/-----BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/.test(text) || isEncryptedDer(bytes)) {
    throw new Error('key: the private key has a passphrase; remove it with "openssl pkey -in FILE -out NEW"');
  }
  if (/-----BEGIN (?:RSA |EC |DSA )?PRIVATE KEY/.test(text)) {
    throw new Error(`key: ${lineMistakeIn(text) ?? 'the private key is cut short or damaged'}`);
  }
  throw new Error(`key: expected a private key in PEM, got ${contentOf(bytes)}`);
}

/** Whether this is PEM that was encoded once more, as the secrets of Kubernetes are. */
export const isPemInBase64 = (text: string): boolean =>
  /^[\w+/=\s-]+$/.test(text) && Buffer.from(text, 'base64').includes('-----BEGIN');

export const pemInBase64 = 'PEM that is encoded in base64: decode it first, as with "base64 -d"';

const damagedMax = 100;

const derForms = (['pkcs8', 'sec1', 'pkcs1'] as const).map((type) => ({ format: 'der', type }) as const);

function parsed(certificate: string | Buffer): X509Certificate | undefined {
  try {
    return new X509Certificate(certificate);
  } catch {
    return undefined;
  }
}

/** Whether the line has a `#` or words before this position. */
function isComment(text: string, index: number): boolean {
  const before = text.slice(Math.max(0, index - commentCharsMax), index);
  return /#|[a-z] /.test(before.slice(before.lastIndexOf('\n') + 1));
}

const commentCharsMax = 200;

/** How the lines of PEM get spoiled on their way through variables and YAML. */
function lineMistakeIn(text: string): string | undefined {
  if (/-----(?:\\r)?\\n/.test(text)) return 'the PEM text has the characters \\n instead of line breaks: replace them';
  if (/-----BEGIN [A-Z0-9 ]{1,40}-----[ \t\r]*[\w+/]/.test(text)) {
    return 'the PEM text has lost its line breaks: -----BEGIN and -----END need lines of their own';
  }
  if (/^[ \t"']+-----(?:BEGIN|END)/m.test(text)) {
    return 'the PEM text is indented or in quotes: -----BEGIN and -----END must begin their lines';
  }
  return undefined;
}

/** What people mistake for a certificate or key, by a label in PEM. */
const contents: readonly (readonly [RegExp, string])[] = [
  [/CERTIFICATE REQUEST-----/, 'a certificate request, which an authority has to sign first'],
  [/BEGIN (?:PKCS7|CMS)-----/, 'PKCS #7: convert it with "openssl pkcs7 -print_certs"'],
  [/OPENSSH PRIVATE KEY-----/, 'a key of OpenSSH: convert it with "ssh-keygen -p -m PKCS8"'],
  [/PRIVATE KEY-----/, 'only a private key'],
  [/CERTIFICATE-----/, 'only a certificate'],
  [/PUBLIC KEY-----/, 'only a public key'],
  [/X509 CRL-----/, 'only a revocation list'],
];

/** Says what a file has instead of what was expected. */
function contentOf(bytes: Buffer): string {
  const text = bytes.toString('latin1');
  if (text.trim() === '') return 'an empty file';
  const known = contents.find(([label]) => label.test(text));
  if (known !== undefined) return known[1];
  if (text.includes('B\0E\0G\0I\0N')) return 'text in UTF-16; save the file as UTF-8';
  if (isPemInBase64(text)) return pemInBase64;
  if (isPkcs12(bytes)) return 'PKCS #12 (.p12 or .pfx): convert it with "openssl pkcs12 -nodes"';
  return 'a file without a line such as -----BEGIN CERTIFICATE----- or -----BEGIN PRIVATE KEY-----';
}

/** PKCS #12 is a sequence that begins with the version 3. */
const isPkcs12 = (bytes: Buffer): boolean => /^30(?:80|82....)020103/.test(bytes.toString('hex', 0, 7));

/** Encrypted PKCS #8 begins with the identifier of a scheme of PKCS #5. */
const isEncryptedDer = (bytes: Buffer): boolean => /^30.*2a864886f70d0105/.test(bytes.toString('hex', 0, 20));
