import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { Issuer, keyOn, ofAuthority, ofNodeA, type Pair, type PairOptions, pemOf } from './issuer.ts';

export interface Files {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  readonly ca: string | Buffer;
}

/** Files for the node `a` at 127.0.0.1, by what is special about them. */
type Sets<T> = Readonly<Record<string, () => T>>;

export const issuer: Issuer = new Issuer();

const authority = (name: string, options: PairOptions = {}): Pair =>
  issuer.issue(name, { extensions: ofAuthority, ...options });

export const root: Pair = authority('root');
export const middle: Pair = authority('middle', { by: root });
export const other: Pair = authority('other');
const expiredRoot = authority('root', { key: root.key, from: -90, to: -1 });
const nodeKey = keyOn('P-256');

/** A certificate of the node from the root, unless `options` say otherwise. */
export function node(options: PairOptions = {}): Pair & { readonly ca: string } {
  return { ...issuer.issue('a', { by: root, key: nodeKey, extensions: ofNodeA, ...options }), ca: root.cert };
}

/** The same from an intermediate authority, which is appended. */
function below(by: Pair): Pair & { readonly ca: string } {
  const files = node({ by });
  return { ...files, cert: files.cert + by.cert };
}

export const plain = node();
export const chained = below(middle);
const leafOfChain = chained.cert.replace(middle.cert, '');
const rsa = (modulusLength: number): string => pemOf(generateKeyPairSync('rsa', { modulusLength }));
const withExtension = (line: string): Files => node({ extensions: [...ofNodeA, line] });
const belowMiddleWith = (line: string): Files =>
  below(authority('limited', { by: root, extensions: [...ofAuthority, line] }));
const trusted = (cert: string, ...words: readonly string[]): Buffer =>
  issuer.openssl(['x509', '-trustout', ...words], cert);
const keyAs = (key: string, type: 'pkcs1' | 'sec1' | 'pkcs8', passphrase?: string): string | Buffer =>
  createPrivateKey(key).export({ type, format: 'pem', ...(passphrase && { cipher: 'aes-256-cbc', passphrase }) });
const eachFile = (change: (text: string) => string): Files => ({
  cert: change(chained.cert),
  key: change(chained.key),
  ca: change(chained.ca),
});

/** Sets with which connections succeed. */
export const working: Sets<Files> = {
  'a certificate from a root': () => plain,
  'an intermediate authority in cert': () => chained,
  'an intermediate authority in ca': () => ({ ...chained, cert: leafOfChain, ca: middle.cert + root.cert }),
  'the root and a stranger before the intermediate authority': () => ({
    ...chained,
    cert: leafOfChain + root.cert + other.cert + middle.cert,
  }),
  'several authorities': () => ({ ...plain, ca: other.cert + root.cert }),
  'an expired copy of the root first': () => ({ ...plain, ca: expiredRoot.cert + root.cert }),
  'an expired copy of the root last': () => ({ ...plain, ca: root.cert + expiredRoot.cert }),
  'an expired copy of the intermediate authority': () => ({
    ...chained,
    cert: leafOfChain + authority('middle', { by: root, key: middle.key, from: -9, to: -1 }).cert + middle.cert,
  }),
  'an expired cross-signed root in cert': () => ({
    ...chained,
    cert: chained.cert + authority('root', { by: other, key: root.key, from: -9, to: -1 }).cert,
  }),
  'a self-signed certificate that is its own authority': () => {
    const own = issuer.issue('a', { extensions: ofNodeA });
    return { ...own, ca: own.cert };
  },
  'an intermediate authority that is marked as trusted': () => ({
    ...chained,
    ca: trusted(middle.cert, '-addtrust', 'serverAuth', '-addtrust', 'clientAuth'),
  }),
  'TRUSTED CERTIFICATE in cert': () => ({ ...plain, cert: trusted(plain.cert, '-setalias', 'a') }),
  'X509 CERTIFICATE': () => eachFile((text) => text.replaceAll(' CERTIFICATE-', ' X509 CERTIFICATE-')),
  'key and certificate in one file': () => ({ ...plain, cert: plain.key + plain.cert, key: plain.cert + plain.key }),
  'the key of the authority in ca': () => ({ ...plain, ca: root.key + root.cert }),
  'EC PARAMETERS before a key in SEC 1': () => ({
    ...plain,
    key: `${issuer.openssl(['ecparam', '-name', 'prime256v1'])}${keyAs(plain.key, 'sec1')}`,
  }),
  'an RSA key in PKCS #1': () => {
    const files = node({ key: rsa(2_048) });
    return { ...files, key: keyAs(files.key, 'pkcs1') };
  },
  'a key with an empty passphrase': () => ({
    ...plain,
    key: issuer.openssl(['pkey', '-aes256', '-passout', 'pass:'], plain.key),
  }),
  'an Ed25519 key': () => node({ key: pemOf(generateKeyPairSync('ed25519')) }),
  'a P-384 key': () => node({ key: keyOn('P-384') }),
  'text around the blocks': () => eachFile((text) => `Bag Attributes\n  friendlyName: a\n${text}the end\n`),
  'an authority that is commented out': () => ({ ...plain, ca: `${other.cert.replace(/^(?=.)/gm, '# ')}${root.cert}` }),
  'Windows line ends and a byte-order mark': () => eachFile((text) => `\ufeff${text.replaceAll('\n', '\r\n')}`),
  'long lines, blanks at their ends, and no last line end': () =>
    eachFile((text) =>
      text
        .replace(/(?<!-)\n(?!-|$)/g, '')
        .replaceAll('\n', ' \n')
        .trimEnd(),
    ),
};

/** Sets with which some connections fail, and what the message says. A node starts with them, as in release 0.2.0. */
export const limited: Sets<readonly [Files, string]> = {
  'an intermediate authority without its root in ca': () => [{ ...chained, ca: middle.cert }, 'add "CN=root" to ca'],
  'the certificate itself as ca': () => [{ ...plain, ca: plain.cert }, 'add "CN=root" to ca'],
  'a certificate for another host': () => [
    node({ extensions: ['subjectAltName=URI:holdfast:node:a,IP:127.0.0.9'] }),
    'is not for 127.0.0.1',
  ],
  'an intermediate authority for servers alone': () => [
    belowMiddleWith('extendedKeyUsage=serverAuth'),
    'refuses the certificate for a client',
  ],
};

/** Sets with which no node starts, and what the message says. */
export const failing: Sets<readonly [Files, string]> = {
  'another authority': () => [{ ...plain, ca: other.cert }, 'ends at "CN=root", which is neither in ca nor in cert'],
  'another authority of the same name': () => [{ ...plain, ca: authority('root').cert }, 'not the one that has signed'],
  'the root only in cert': () => [{ ...plain, cert: plain.cert + root.cert, ca: other.cert }, 'which is not in ca'],
  'a missing intermediate authority': () => [{ ...chained, cert: leafOfChain }, 'ends at "CN=middle"'],
  'a chain in reverse order': () => [{ ...chained, cert: middle.cert + leafOfChain }, 'must come first'],
  'an expired certificate': () => [node({ from: -9, to: -1 }), '"CN=a" expired on'],
  'a certificate of tomorrow': () => [node({ from: 1 }), 'is not valid before'],
  'an expired root': () => [{ ...plain, ca: expiredRoot.cert }, 'ca: the certificate "CN=root" expired on'],
  'an expired intermediate authority': () => [
    below(authority('old', { by: root, from: -9, to: -1 })),
    'cert: the certificate "CN=old" expired on',
  ],
  'an issuer that is no authority': () => [below(issuer.issue('app', { by: root, extensions: ofNodeA })), 'CA:TRUE'],
  'a chain that is too long': () => {
    const last = authority('last', { by: root, extensions: ['basicConstraints=critical,CA:TRUE,pathlen:0'] });
    const files = below(authority('extra', { by: last }));
    return [{ ...files, cert: files.cert + last.cert }, 'longer than one of its authorities allows'];
  },
  'a name that the authority must not certify': () => [
    belowMiddleWith('nameConstraints=critical,permitted;IP:10.0.0.0/255.0.0.0'),
    'name constraints',
  ],
  'an unknown critical extension': () => [withExtension('1.2.3.4=critical,ASN1:NULL'), 'critical extensions'],
  'a root that is marked as rejected': () => [
    { ...plain, ca: `${trusted(root.cert, '-addreject', 'serverAuth')}${other.cert}` },
    'trust settings',
  ],
  'a certificate for clients alone': () => [withExtension('extendedKeyUsage=clientAuth'), 'not for TLS servers'],
  'a certificate for servers alone': () => [withExtension('extendedKeyUsage=serverAuth'), 'not for TLS clients'],
  'a key on secp256k1': () => [node({ key: keyOn('secp256k1') }), 'secp256k1'],
  'an RSA key of 512 bits': () => [node({ key: rsa(512) }), 'key too small'],
  'the key of another certificate': () => [{ ...plain, key: other.key }, 'expected the private key of the'],
  'a key in PKCS #8 with a passphrase': () => [{ ...plain, key: keyAs(plain.key, 'pkcs8', 'word') }, 'passphrase'],
  'a key in SEC 1 with a passphrase': () => [{ ...plain, key: keyAs(plain.key, 'sec1', 'word') }, 'passphrase'],
  'a key that is cut short': () => [{ ...plain, key: plain.key.slice(0, 120) }, 'key is cut short'],
  'a public key': () => [
    { ...plain, key: createPublicKey(plain.key).export({ type: 'spki', format: 'pem' }) },
    'only a public key',
  ],
  'key and certificate exchanged': () => [{ ...plain, cert: plain.key, key: plain.cert }, 'only a private key'],
  'a certificate request': () => [
    { ...plain, cert: issuer.openssl(['req', '-new', '-key', issuer.write('own.key', plain.key), '-subj', '/CN=a']) },
    'a certificate request',
  ],
  'PKCS #7': () => [
    { ...plain, ca: issuer.openssl(['crl2pkcs7', '-nocrl', '-certfile', issuer.write('own.crt', root.cert)]) },
    'PKCS #7',
  ],
  'PKCS #12': () => {
    const words = ['pkcs12', '-export', '-passout', 'pass:', '-in', issuer.write('own.pem', plain.key + plain.cert)];
    return [{ ...plain, cert: issuer.openssl(words) }, 'PKCS #12'];
  },
  'a key in base64': () => [{ ...plain, key: Buffer.from(plain.key).toString('base64') }, 'encoded in base64'],
  'a key with \\n for line breaks': () => [{ ...plain, key: plain.key.replaceAll('\n', '\\n') }, 'the characters \\n'],
  'blanks for line breaks': () => [eachFile((text) => text.replaceAll('\n', ' ')), 'lost its line breaks'],
  'indented lines': () => [eachFile((text) => text.replace(/^/gm, '  ')), 'is indented'],
  'an empty ca': () => [{ ...plain, ca: '\n' }, 'ca: expected a certificate in PEM, got an empty file'],
};
