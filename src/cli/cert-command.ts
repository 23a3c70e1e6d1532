import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { isNodeId } from '../commands/index.ts';
import { CommandFailure, exitCodes, usageFailure } from './exit-codes.ts';
import { print, printJson } from './output.ts';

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

const authorityDays = 3_650;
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

/** Empty if the file is missing or damaged. */
function certificatesIn(path: string): readonly X509Certificate[] {
  try {
    const blocks = readFileSync(path, 'utf8').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
    return (blocks ?? []).map((block) => new X509Certificate(block));
  } catch {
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
  const [ca, trustFile] = [join(dir, 'ca.crt'), join(dir, name, 'ca.crt')];
  const [authority] = certificatesIn(ca);
  if (authority === undefined) {
    throw usageFailure(`${dir}: --renew needs ca.crt and ca.key of the authority there: run it where you keep them`);
  }
  const trusted = certificatesIn(trustFile);
  if (trusted.length > 0 && !trusted.some(({ publicKey }) => publicKey.equals(authority.publicKey))) {
    throw usageFailure(
      `${trustFile} does not have the authority ${ca}: first add it to ca.crt of all nodes and clients`,
    );
  }
}

function make(wanted: CertificateParams, { dir, days, renew, json }: CertificateFlags): void {
  const { name, names, purposes } = wanted;
  const directory = join(dir, name);
  const isThere = existsSync(join(directory, 'tls.crt'));
  if (isThere && renew !== true) {
    throw usageFailure(`${directory}: there is a certificate already; replace it with --renew`);
  }
  if (isThere) checkRenewal(wanted, dir);
  const draft = draftIn(dir);
  try {
    const authority = authorityIn(dir);
    const [request, extensions] = [join(draft, 'request'), join(draft, 'extensions')];
    const section = names.length === 0 ? [] : ['subjectAltName=@names', '[names]', ...names];
    writeFileSync(extensions, [`extendedKeyUsage=${purposes}`, ...section, ''].join('\n'));
    const subject = `/CN=${name.replaceAll('+', '\\+')}`;
    openssl('req', ...newKey, '-keyout', join(draft, 'tls.key'), '-out', request, '-subj', subject);
    const signed = ['-CA', authority.ca, '-CAkey', authority.key, '-CAcreateserial', '-extfile', extensions];
    openssl('x509', '-req', '-in', request, '-out', join(draft, 'tls.crt'), '-days', String(days), ...signed);
    copyFileSync(authority.ca, join(draft, 'ca.crt'));
    for (const each of [request, extensions]) rmSync(each);
    // `ca.crt` stays, because it may have more than one authority. Nodes ignore a key and a certificate that differ.
    if (isThere) for (const file of ['tls.key', 'tls.crt']) renameSync(join(draft, file), join(directory, file));
    else renameSync(draft, directory);
  } finally {
    rmSync(draft, { recursive: true, force: true });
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
    if (!existsSync(draft)) throw usageFailure(`--dir: expected a directory that this user can write, got ${dir}`);
    throw usageFailure(`${dir}: another holdfast cert is running there; if not, remove ${draft}`);
  }
}

/** Uses the authority in the directory, or makes one. Its key is needed only for further certificates. */
function authorityIn(dir: string): { readonly ca: string; readonly key: string } {
  const [ca, key] = [join(dir, 'ca.crt'), join(dir, 'ca.key')];
  if (existsSync(ca) !== existsSync(key)) throw usageFailure(`${dir}: expected both ca.crt and ca.key, or neither`);
  if (!existsSync(ca)) {
    const subject = ['-days', String(authorityDays), '-subj', '/CN=Holdfast authority'];
    openssl('req', '-x509', ...newKey, '-keyout', key, '-out', ca, ...subject);
  }
  return { ca, key };
}

const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];

function openssl(...words: readonly string[]): void {
  try {
    execFileSync('openssl', words, { stdio: ['ignore', 'ignore', 'pipe'], encoding: 'utf8' });
  } catch (error) {
    const isMissing = error instanceof Error && 'code' in error && error.code === 'ENOENT';
    const output = error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : String(error);
    const text = isMissing ? 'the program openssl is needed, and was not found' : `openssl failed: ${output}`;
    throw new CommandFailure(exitCodes.internal, text);
  }
}
