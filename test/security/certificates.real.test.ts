import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { CertificateStore, sourcesIn } from '../../src/transport/index.ts';
import { clientName, isValidFor, shownNames } from '../../src/transport/tls/certificate-names.ts';
import { nodeRefusal } from '../../src/transport/tls/node-identity.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { Authority } from '../support/authority.ts';

const authority = new Authority();
const other = new Authority('Other authority');
afterAll(() => {
  authority.remove();
  other.remove();
});

const a = authority.issue('a', { names: ['URI:holdfast:node:a', 'DNS:localhost', 'IP:127.0.0.1'] });
const certificateOf = ({ cert }: { readonly cert: string }) => new X509Certificate(readFileSync(cert));
const anyNode = { kind: 'node', refusal: () => undefined } as const;
const day = 24 * 3_600_000;

const lines: { readonly level: string; readonly text: string }[] = [];
const to = (level: string) => (fields: object, text: string) => void lines.push({ level, text, ...fields });
const logger = { debug: to('debug'), info: to('info'), warn: to('warn'), error: to('error') };
const clockAt = (wall: () => number) => Object.assign(new VirtualClock(), { wall });

describe('The certificates of a node', () => {
  it('are accepted from a directory, as PEM text, in DER, and with Windows line ends', () => {
    const textOf = (path: string) => readFileSync(path, 'utf8');
    const [cert, key, ca] = [textOf(a.cert), textOf(a.key), textOf(a.ca)];
    const der = join(a.directory, 'cert.der');
    writeFileSync(der, certificateOf(a).raw);
    const windows = join(a.directory, 'windows.key');
    writeFileSync(windows, key.replaceAll('\n', '\r\n'));
    const derCert = { ...a, cert: der, key: windows };
    const all = [sourcesIn(a.directory), { cert, key, ca }, derCert];
    for (const { cert, key, ca } of all) {
      const { current } = new CertificateStore({ cert, key, ca }, anyNode);
      expect(Number(current.expiresAt) - Date.now()).toBeGreaterThan(29 * day);
    }
  });

  it.each(['ca', 'cert', 'key'] as const)('are refused if %s is in UTF-16, with the cause', (part) => {
    const wide = join(a.directory, 'wide.pem');
    writeFileSync(wide, `\ufeff${readFileSync(a[part], 'utf8')}`, 'utf16le');

    expect(() => new CertificateStore({ ...a, [part]: wide }, anyNode)).toThrow('UTF-16; save the file as UTF-8');
  });

  const b = authority.issue('b');
  const short = authority.issue('short', { days: 1 });
  const client = authority.issue('client', { purposes: 'clientAuth' });
  it.each([
    ['a key of another certificate', { ...a, key: b.key }, 'key: expected the private key of the certificate'],
    ['no certificate', { ...a, cert: a.key }, 'cert: expected a certificate in PEM'],
    ['no key', { ...a, key: a.cert }, 'key: expected a private key in PEM'],
    ['a certificate for clients alone', client, 'not for TLS servers: its extended key usage needs serverAuth and'],
    ['a missing file', { ...a, ca: '/nowhere/ca.crt' }, 'ENOENT'],
  ])('are refused with %s', (_name, { cert, key, ca }, message) => {
    expect(() => new CertificateStore({ cert, key, ca }, anyNode)).toThrow(message);
  });

  it('are refused if a file is truncated, or belongs to another node', () => {
    const two = Buffer.concat([readFileSync(a.ca), readFileSync(other.ca)]);
    const open = (ca: string, nodeId: string) => () =>
      new CertificateStore(
        { cert: a.cert, key: a.key, ca },
        { kind: 'node', refusal: (certificate) => nodeRefusal(certificate, { nodeId, hosts: [] }, undefined) },
      );
    expect(open(two.toString(), 'a')).not.toThrow();
    expect(open(two.subarray(0, -100).toString(), 'a')).toThrow('2 certificates begin, and 1 are complete');
    expect(open(two.toString(), 'b')).toThrow('belongs to node a, not to b');
  });

  it('are refused when they have expired or are not valid yet', () => {
    const at = (ms: number) => () => new CertificateStore(sourcesIn(short.directory), anyNode, ms);
    expect(at(Date.now() + 2 * day)).toThrow(/"CN=short" expired on/);
    expect(at(Date.now() - 2 * day)).toThrow(/is not valid before/);
    expect(at(Date.now())).not.toThrow();
  });

  it('are replaced only by a complete pair', async () => {
    const renewed = authority.issue('renewed');
    const store = new CertificateStore(sourcesIn(renewed.directory), anyNode);
    const first = store.current;
    const next = authority.issue('renewed');
    const deps = { clock: clockAt(() => Date.now()), logger };

    writeFileSync(renewed.cert, readFileSync(next.cert));
    await store.reload(deps);
    await store.reload(deps);
    expect(store.current).toBe(first);
    expect(lines.filter(({ level }) => level === 'error')).toEqual([
      expect.objectContaining({ reason: expect.stringContaining('expected the private key') }),
    ]);

    writeFileSync(renewed.key, readFileSync(next.key));
    await store.reload(deps);
    expect(store.current).not.toBe(first);
    expect(store.current.trusts(certificateOf(next))).toBe(true);
    expect(store.current.trusts(certificateOf(other.issue('x')))).toBe(false);
  });

  it('are reported once a day when they expire soon', async () => {
    lines.length = 0;
    let wall = Date.now();
    const deps = { clock: clockAt(() => wall), logger };
    const store = new CertificateStore(sourcesIn(authority.issue('ending', { days: 20 }).directory), anyNode);
    const watch = store.watch(deps, () => undefined);
    await store.reload(deps);
    expect(lines.filter(({ text }) => text.includes('expires soon'))).toHaveLength(1);
    wall += day;
    await store.reload(deps);
    expect(lines.filter(({ text }) => text.includes('expires soon'))).toHaveLength(2);
    watch.cancel();
  });

  it('are reported as an error at once when they have expired', async () => {
    lines.length = 0;
    const store = new CertificateStore(sourcesIn(authority.issue('over', { days: 1 }).directory), anyNode);
    let wall = Number(store.current.expiresAt) - day / 2;
    const deps = { clock: clockAt(() => wall), logger };
    const watch = store.watch(deps, () => undefined);
    wall = Number(store.current.expiresAt) - 1;
    await store.reload(deps);
    expect(lines.map(({ level }) => level)).toEqual(['warn']);
    wall += 1;
    await store.reload(deps);
    await store.reload(deps);
    expect(lines.slice(1)).toMatchObject([{ level: 'error', text: expect.stringContaining('has expired') }]);
    watch.cancel();
  });
});

describe('A certificate authenticates a node', () => {
  const named = (...names: readonly string[]) => certificateOf(authority.issue('x', { names }));
  const asB = { nodeId: 'b', hosts: ['b.example.test'] };

  it('by the URI of the node, whatever its host', () => {
    expect(nodeRefusal(named('URI:holdfast:node:b'), { nodeId: 'b', hosts: [] }, undefined)).toBeUndefined();
    expect(nodeRefusal(named('URI:holdfast:node:c', 'DNS:b.example.test'), asB, undefined)).toContain(
      'belongs to node c',
    );
  });

  it('by the host that the cluster knows for it, also with a wildcard, but never by its common name', () => {
    expect(nodeRefusal(named('DNS:b.example.test'), asB, undefined)).toBeUndefined();
    expect(nodeRefusal(named('DNS:*.example.test'), asB, undefined)).toBeUndefined();
    expect(nodeRefusal(named('DNS:client.example.test'), asB, undefined)).toContain('is not for b.example.test');
    const common = certificateOf(authority.issue('b.example.test', { names: [] }));
    expect(nodeRefusal(common, asB, undefined)).toContain('(no name) is not for');
  });

  it('that is not a member only by its URI, so that no client can join as a node', () => {
    expect(nodeRefusal(named('DNS:client.example.test'), { nodeId: 'd', hosts: [] }, undefined)).toContain(
      'is not for the URI holdfast:node:d',
    );
  });

  it('by the configured node names, in which * matches one label', () => {
    const patterns = ['*.nodes.test', 'spiffe://prod/holdfast'];
    expect(nodeRefusal(named('DNS:pod-1.nodes.test'), asB, patterns)).toBeUndefined();
    expect(nodeRefusal(named('URI:spiffe://prod/holdfast'), asB, patterns)).toBeUndefined();
    expect(nodeRefusal(named('DNS:x.pod-1.nodes.test'), asB, patterns)).toContain('matches none of tls.nodeNames');
    expect(nodeRefusal(named('DNS:b.example.test'), asB, patterns)).toContain('matches none');
  });
});

describe('The names of a certificate', () => {
  it('cannot be forged with a comma in another name', () => {
    const tricky = certificateOf(authority.issue('x', { names: ['URI:app:x, DNS:evil'] }));
    expect(clientName(tricky)).toBe('app:x, DNS:evil');
    expect(isValidFor(tricky, 'evil')).toBe(false);
    expect(shownNames(tricky)).toBe('app:x, DNS:evil');
  });

  it('name a client by URI, DNS name, address or common name, in this order', () => {
    const nameWith = (...names: readonly string[]) => clientName(certificateOf(authority.issue('billing', { names })));
    expect(nameWith('DNS:d.test', 'URI:app:billing')).toBe('app:billing');
    expect(nameWith('IP:127.0.0.1', 'DNS:d.test')).toBe('d.test');
    expect(nameWith('IP:127.0.0.1')).toBe('127.0.0.1');
    expect(nameWith()).toBe('billing');
  });
});
