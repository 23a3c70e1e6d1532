import { execFileSync } from 'node:child_process';
import { randomBytes, X509Certificate } from 'node:crypto';
import { accessSync, constants, copyFileSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join, resolve } from 'node:path';
import { renamePathSync } from '../../../storage/index.ts';
import { isNodeId } from '../../commands/index.ts';
import { FileError, textFileAt } from '../../platform/files/index.ts';
import { codeOf } from '../../platform/index.ts';
import { CommandFailure, exitCodes, usageFailure } from '../output/exit-codes.ts';
import { print, printError, printJson } from '../output/output.ts';

export interface CertificateFlags {
  readonly dir: string;
  readonly days: number;
  /** Replaces the certificate and its key. */
  readonly renew?: boolean;
  readonly json?: boolean;
}

interface CertificateParams {
  /** The directory of the files, and the common name. */
  readonly name: string;
  /** Subject alternative names as OpenSSL writes them in a section. */
  readonly names: readonly string[];
  readonly purposes: string;
}

/** A certificate and its key. */
interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

const authorityDays = 3_650;
const dayMs = 24 * 3_600_000;

/** Certificates are valid from this long ago, so that machines whose clocks are behind accept them at once. */
const backdatedMs = 3_600_000;

const hostShape = /^[A-Za-z0-9*]([A-Za-z0-9._-]*[A-Za-z0-9])?$/;

/** Makes `DIR/NODE/` with the files for the option `tls`. A renewed certificate keeps its hosts if none are given. */
export function makeNodeCertificate(nodeId: string, given: readonly string[], flags: CertificateFlags): void {
  if (!isNodeId(nodeId) || /^(\.|ca\.)/.test(nodeId))
    throw usageFailure(`node: expected 1 to 64 characters of A-Z a-z 0-9 . _ -, got "${nodeId}"`);
  const hosts = given.length === 0 && flags.renew === true ? hostsIn(join(flags.dir, nodeId, 'tls.crt')) : given;
  if (hosts.length === 0) throw usageFailure('hosts: expected names or IP addresses where others connect to the node');
  const wrong = hosts.find((host) => isIP(host) === 0 && !hostShape.test(host));
  if (wrong !== undefined) throw usageFailure(`hosts: expected names or IP addresses without a port, got "${wrong}"`);
  const names = hosts.map((host, at) => (isIP(host) === 0 ? `DNS.${at}=${host}` : `IP.${at}=${host}`));
  make({ name: nodeId, names: [`URI.0=holdfast:node:${nodeId}`, ...names], purposes: 'serverAuth,clientAuth' }, flags);
}

/** Makes `DIR/NAME/` with the files for the option `tls`. */
export function makeClientCertificate(name: string, flags: CertificateFlags): void {
  if (!/^[A-Za-z0-9][\w.@+-]{0,63}$/.test(name) || name.startsWith('ca.')) {
    throw usageFailure(
      `name: expected 1 to 64 letters, digits or . _ @ + -, with a letter or digit first, got "${name}"`,
    );
  }
  make({ name, names: [], purposes: 'clientAuth' }, flags);
}

/** The hosts in a certificate, which were checked when it was made. */
function hostsIn(path: string): readonly string[] {
  const names = certificatesIn(path)[0]?.subjectAltName?.split(', ') ?? [];
  return names.flatMap((name) => /^(?:DNS|IP Address):(.+)$/.exec(name)?.slice(1) ?? []);
}

/** Empty if the file is missing, or its certificates are damaged. Throws if it is no text in UTF-8. */
function certificatesIn(path: string): readonly X509Certificate[] {
  try {
    const blocks = textFileAt(path).match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
    return (blocks ?? []).map((block) => new X509Certificate(block));
  } catch (error) {
    if (error instanceof FileError) throw usageFailure(error.message);
    return [];
  }
}

/** Renewing overwrites the key, so the new certificate must work where the former one did. */
function checkRenewal({ name, names }: CertificateParams, dir: string): void {
  const [former] = certificatesIn(join(dir, name, 'tls.crt'));
  const wasNode = former?.subjectAltName?.includes('URI:holdfast:node:') === true;
  const wasClient = former !== undefined && former.subjectAltName === undefined;
  if (names.length === 0 ? wasNode : wasClient) {
    const kind = wasNode ? 'node' : 'client';
    throw usageFailure(`${join(dir, name)} belongs to a ${kind}: use "holdfast cert ${kind} ${name} --renew"`);
  }
  if (certificatesIn(join(dir, 'ca.crt')).length === 0) {
    throw usageFailure(
      `${dir}: --renew needs ca.crt and ca.key of the certificate authority in that directory: run this command where you keep them`,
    );
  }
}

/** A `ca.crt` that the owner has already stays, so it must have the authority that signs. A new one is never there. */
function checkTrust(name: string, dir: string): void {
  const [ca, trustFile] = [join(dir, 'ca.crt'), join(dir, name, 'ca.crt')];
  const trusted = certificatesIn(trustFile);
  if (trusted.length === 0) return;
  if (!existsSync(ca)) {
    throw usageFailure(
      `--dir: ${dir} does not have the authority that ${trustFile} trusts: put its ca.crt and ca.key there`,
    );
  }
  const [authority] = certificatesIn(ca);
  if (authority !== undefined && !trusted.some(({ publicKey }) => publicKey.equals(authority.publicKey))) {
    throw usageFailure(
      `${trustFile} does not have the authority ${ca}: first add it to ca.crt of all nodes and clients`,
    );
  }
}

function checkAuthority(dir: string): void {
  const [cert, key] = [join(dir, 'ca.crt'), join(dir, 'ca.key')];
  if (existsSync(cert) !== existsSync(key)) throw usageFailure(`${dir}: expected both ca.crt and ca.key, or neither`);
  const validTo = certificatesIn(cert)[0]?.validTo ?? '';
  if (Date.parse(validTo) <= Date.now()) {
    throw usageFailure(`${dir}: its authority expired on ${validTo}: make a new one with another --dir`);
  }
}

/** Throws unless the certificate can be made. Nothing is written before this has passed. */
function check(wanted: CertificateParams, { dir, renew }: CertificateFlags): void {
  const directory = join(dir, wanted.name);
  if (existsSync(directory) && !isWritableDirectory(directory)) {
    throw usageFailure(`${directory}: expected a directory that this user can write to`);
  }
  const hasCertificate = existsSync(join(directory, 'tls.crt'));
  const isThere = hasCertificate || existsSync(join(directory, 'tls.key'));
  if (isThere && renew !== true) {
    const what = hasCertificate ? 'certificate' : 'key';
    throw usageFailure(`${directory}: a ${what} already exists; replace it with --renew`);
  }
  if (isThere) checkRenewal(wanted, dir);
  checkAuthority(dir);
  checkTrust(wanted.name, dir);
}

function isWritableDirectory(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

function make(wanted: CertificateParams, flags: CertificateFlags): void {
  check(wanted, flags);
  const { name, names, purposes } = wanted;
  const { dir, days, json } = flags;
  const directory = join(dir, name);
  const draft = draftIn(dir);
  try {
    const authority = authorityIn(dir, draft);
    const section = names.length === 0 ? [] : ['subjectAltName=@names', '[names]', ...names];
    const extensions = [...ofOwner, `extendedKeyUsage=${purposes}`, ...section];
    const made = issue(draft, { name, days, extensions, authority });
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // A former `ca.crt` stays, because it may have more than one authority.
    if (!existsSync(join(directory, 'ca.crt'))) copyFileSync(authority.cert, join(directory, 'ca.crt'));
    // Nodes ignore a key and a certificate that differ.
    renamePathSync(made.key, join(directory, 'tls.key'));
    renamePathSync(made.cert, join(directory, 'tls.crt'));
  } finally {
    rmSync(draft, { recursive: true, force: true, maxRetries: 5 });
  }
  const end = Date.parse(certificatesIn(join(dir, 'ca.crt'))[0]?.validTo ?? '');
  if (end < Date.now() + (days - 1) * dayMs) {
    printError(`the certificate works only until its authority expires on ${new Date(end).toISOString()}`);
  }
  if (json === true) printJson({ name, directory, days });
  else print(`${directory} has tls.crt, tls.key and ca.crt, for --tls-dir; valid for ${days} days`);
}

/** Only one command at a time may make an authority. */
function draftIn(dir: string): string {
  const draft = join(dir, '.draft');
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 });
    mkdirSync(draft, { mode: 0o700 });
    return draft;
  } catch {
    if (!existsSync(draft)) throw usageFailure(`--dir: expected a directory that this user can write to, got ${dir}`);
    throw usageFailure(`${dir}: another holdfast cert is running there; if not, remove ${draft}`);
  }
}

/** Uses the authority in the directory, or makes one. Its key is needed only for further certificates. */
function authorityIn(dir: string, draft: string): KeyPair {
  const [cert, key] = [resolve(dir, 'ca.crt'), resolve(dir, 'ca.key')];
  if (!existsSync(cert)) {
    const made = issue(draft, { name: 'Holdfast authority', days: authorityDays, extensions: ofAuthority });
    renamePathSync(made.key, key);
    renamePathSync(made.cert, cert);
  }
  return { cert, key };
}

/** Extensions as RFC 5280 demands them. The identifiers of the keys distinguish authorities of the same name. */
const ofAuthority = [
  'basicConstraints=critical,CA:TRUE',
  'keyUsage=critical,keyCertSign,cRLSign',
  'subjectKeyIdentifier=hash',
];
const ofOwner = [
  'basicConstraints=critical,CA:FALSE',
  'keyUsage=critical,digitalSignature',
  'subjectKeyIdentifier=hash',
  'authorityKeyIdentifier=keyid,issuer',
];

/** All that OpenSSL needs, so that nothing depends on the `openssl.cnf` of the machine. The extensions follow it. */
const configuration = `[req]
distinguished_name=subject
string_mask=utf8only
[subject]
[ca]
default_ca=signing
[signing]
database=database
serial=serial
new_certs_dir=.
default_md=sha256
policy=policy
x509_extensions=extensions
[policy]
commonName=supplied
[extensions]`;

interface IssueParams {
  readonly name: string;
  readonly days: number;
  readonly extensions: readonly string[];
  /** Absent: the certificate signs itself. */
  readonly authority?: KeyPair;
}

/** Makes a key and its certificate in `draft`. Before OpenSSL 3.4, only `openssl ca` can set the start of its validity. */
function issue(draft: string, { name, days, extensions, authority }: IssueParams): KeyPair {
  writeFileSync(join(draft, 'config'), [configuration, ...extensions, ''].join('\n'));
  writeFileSync(join(draft, 'database'), '');
  writeFileSync(join(draft, 'serial'), `01${randomBytes(16).toString('hex')}\n`);
  const subject = `/CN=${name.replaceAll('+', '\\+')}`;
  openssl(draft, ['req', '-config', 'config', ...newKey, '-keyout', 'key', '-out', 'request', '-subj', subject]);
  const signer =
    authority === undefined ? ['-selfsign', '-keyfile', 'key'] : ['-cert', authority.cert, '-keyfile', authority.key];
  // YYMMDDHHMMSSZ
  const start = new Date(Date.now() - backdatedMs).toISOString().replace(/^\d\d|[-:T]|\.\d+/g, '');
  const validity = ['-startdate', start, '-days', String(days)];
  const files = ['-config', 'config', '-in', 'request', '-out', 'cert'];
  openssl(draft, ['ca', '-batch', '-notext', ...files, ...signer, ...validity]);
  return { cert: join(draft, 'cert'), key: join(draft, 'key') };
}

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

function openssl(cwd: string, words: readonly string[]): void {
  try {
    execFileSync('openssl', words, { cwd, stdio: ['ignore', 'ignore', 'pipe'], encoding: 'utf8' });
  } catch (error) {
    const isMissing = codeOf(error) === 'ENOENT';
    const output = error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : String(error);
    const text = isMissing ? 'the program openssl is required, but was not found' : `openssl failed: ${output}`;
    throw new CommandFailure(exitCodes.internal, text);
  }
}
