import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { makeClientCertificate, makeNodeCertificate } from '../../src/cli/admin/cert.ts';
import { CertificateStore, sourcesIn } from '../../src/transport/index.ts';
import { Issuer, type Pair } from '../security/issuer.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { isPosix } from '../systems.ts';

let dir = '';
beforeEach(() => {
  dir = temporaryDirectory({ removedBy: onTestFinished }).path;
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const certificateOf = (name: string) => new X509Certificate(readFileSync(join(dir, name, 'tls.crt')));

it('a certificate is renewed only on request, for the same hosts, and keeps the trusted authorities', () => {
  makeNodeCertificate('a', ['a.example.test', '10.0.0.1'], { dir, days: 1 });
  const former = certificateOf('a');
  const ca = join(dir, 'a', 'ca.crt');
  appendFileSync(ca, readFileSync(ca));
  const authorities = readFileSync(ca, 'utf8');
  expect(() => makeNodeCertificate('a', ['10.0.0.1'], { dir, days: 1 })).toThrow('replace it with --renew');

  makeNodeCertificate('a', [], { dir, days: 9, renew: true });

  const renewed = certificateOf('a');
  expect(renewed.subjectAltName).toBe(former.subjectAltName);
  expect(Date.parse(renewed.validTo)).toBeGreaterThan(Date.parse(former.validTo));
  expect(readFileSync(ca, 'utf8')).toBe(authorities);
  expect(
    () => new CertificateStore(sourcesIn(join(dir, 'a')), { kind: 'node', refusal: () => undefined }),
  ).not.toThrow();
});

it('--renew also issues a first certificate, except for a node without hosts', () => {
  makeClientCertificate('billing', { dir, days: 1, renew: true });
  expect(certificateOf('billing').subject).toBe('CN=billing');
  expect(() => makeNodeCertificate('a', [], { dir, days: 1, renew: true })).toThrow('hosts: expected names');
});

it('a certificate is not replaced by one from an authority that its owner does not trust', () => {
  const flags = { dir, days: 1, renew: true };
  makeNodeCertificate('a', ['10.0.0.1'], flags);
  const former = certificateOf('a').fingerprint256;
  for (const file of ['ca.crt', 'ca.key']) rmSync(join(dir, file));

  expect(() => makeNodeCertificate('a', [], flags)).toThrow('--renew needs ca.crt and ca.key');
  expect(existsSync(join(dir, 'ca.key'))).toBe(false);
  makeClientCertificate('of-another-authority', flags);
  expect(() => makeNodeCertificate('a', [], flags)).toThrow('does not have the authority');
  expect(certificateOf('a').fingerprint256).toBe(former);

  appendFileSync(join(dir, 'a', 'ca.crt'), readFileSync(join(dir, 'ca.crt')));
  makeNodeCertificate('a', [], flags);
  expect(certificateOf('a').verify(new X509Certificate(readFileSync(join(dir, 'ca.crt'))).publicKey)).toBe(true);
});

it('a directory without a certificate keeps its key, and gets no certificate that its ca.crt does not trust', () => {
  const flags = { dir, days: 1 };
  makeClientCertificate('billing', flags);
  const key = join(dir, 'billing', 'tls.key');
  const former = readFileSync(key, 'utf8');
  rmSync(join(dir, 'billing', 'tls.crt'));

  expect(() => makeClientCertificate('billing', flags)).toThrow('a key already exists');
  expect(readFileSync(key, 'utf8')).toBe(former);

  for (const file of [key, join(dir, 'ca.crt'), join(dir, 'ca.key')]) rmSync(file);
  expect(() => makeClientCertificate('billing', flags)).toThrow('does not have the authority');
});

it('renewal never turns a node certificate into a client certificate, or the reverse', () => {
  const flags = { dir, days: 1, renew: true };
  makeNodeCertificate('a', ['10.0.0.1'], flags);
  makeClientCertificate('billing', flags);

  expect(() => makeClientCertificate('a', flags)).toThrow('holdfast cert node a --renew');
  expect(() => makeNodeCertificate('billing', ['10.0.0.1'], flags)).toThrow('holdfast cert client billing --renew');
});

it('the name of a client can have a plus sign', () => {
  makeClientCertificate('ops+ci@example.test', { dir, days: 1 });
  expect(certificateOf('ops+ci@example.test').toLegacyObject().subject.CN).toBe('ops+ci@example.test');
});

it('a damaged certificate and a wrong directory are usage errors', () => {
  const flags = { dir, days: 1, renew: true };
  makeNodeCertificate('a', ['10.0.0.1'], flags);
  writeFileSync(join(dir, 'a', 'tls.crt'), 'damaged');

  expect(() => makeNodeCertificate('a', [], flags)).toThrow('hosts: expected names');
  expect(() => makeClientCertificate('x', { dir: join(dir, 'ca.crt'), days: 1 })).toThrow(
    '--dir: expected a directory',
  );
});

it('certificates meet RFC 5280 whatever openssl.cnf says, and are valid on a clock that is behind', () => {
  const settings = join(dir, 'openssl.cnf');
  writeFileSync(settings, '');
  vi.stubEnv('OPENSSL_CONF', settings);
  makeNodeCertificate('a', ['10.0.0.1'], { dir, days: 1 });
  makeClientCertificate('billing', { dir, days: 1 });

  const earlier = String(Math.floor(Date.now() / 1_000) - 1_800);
  const words = ['verify', '-x509_strict', '-attime', earlier, '-CAfile', 'ca.crt', 'a/tls.crt', 'billing/tls.crt'];
  expect(execFileSync('openssl', words, { cwd: dir, encoding: 'utf8' }).replaceAll('\r', '')).toBe(
    'a/tls.crt: OK\nbilling/tls.crt: OK\n',
  );
  if (isPosix) for (const key of ['ca.key', 'a/tls.key']) expect(statSync(join(dir, key)).mode & 0o077).toBe(0);
});

it('an authority without extensions still signs, with a warning if it ends first, and an expired one does not', (context) => {
  const makesVersion1 = /^OpenSSL (1|3\.[01])\./.test(execFileSync('openssl', ['version'], { encoding: 'utf8' }));
  context.skip(!makesVersion1, 'needs an OpenSSL before 3.2, whose ca command makes certificates of version 1');
  const issuer = new Issuer();
  const use = ({ cert, key }: Pair): void => {
    writeFileSync(join(dir, 'ca.crt'), cert);
    writeFileSync(join(dir, 'ca.key'), key);
  };
  const printed = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  use(issuer.issue('old', { to: 10 }));
  makeNodeCertificate('a', ['10.0.0.1'], { dir, days: 30 });
  execFileSync('openssl', ['verify', '-CAfile', 'ca.crt', 'a/tls.crt'], { cwd: dir });
  expect(printed).toHaveBeenCalledWith(expect.stringContaining('only until its authority expires'));

  use(issuer.issue('old', { from: -9, to: -1 }));
  expect(() => makeClientCertificate('billing', { dir, days: 1 })).toThrow('its authority expired on');
  issuer.remove();
});

it.each([
  ['its owner trusts an authority that is elsewhere', 'a/ca.crt', 'does not have the authority'],
  ['a file has the name of its directory', 'a', 'expected a directory'],
])('no authority is made for a certificate that is refused because %s', (_why, file, message) => {
  makeNodeCertificate('a', ['10.0.0.1'], { dir, days: 1 });
  const wrong = join(dir, 'wrong');
  cpSync(join(dir, 'ca.crt'), join(wrong, file));
  const before = readdirSync(wrong, { recursive: true });

  expect(() => makeNodeCertificate('a', ['10.0.0.1'], { dir: wrong, days: 1 })).toThrow(message);

  expect(readdirSync(wrong, { recursive: true })).toEqual(before);
});
