import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { tokenIn } from '../../src/cli/common/token-file.ts';
import { checkJoiningOptions } from '../../src/host/auto-join/joining-settings.ts';
import { Holdfast } from '../../src/index.ts';
import { silentLogger, systemClock } from '../../src/platform/index.ts';
import { clientTlsOf } from '../../src/transport/index.ts';
import { TlsAcceptor } from '../../src/transport/tls/acceptor.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freePorts } from '../support/ports.ts';
import { quick } from '../support/quick.ts';
import { Subprocess } from '../support/subprocess.ts';
import { needsPosix } from '../systems.ts';
import { TestNode } from '../transport/node.ts';
import { Issuer, ofAuthority, ofNodeA, type Pair } from './issuer.ts';

const issuer = new Issuer();
afterAll(() => issuer.remove());

const root = issuer.issue('root', { extensions: ofAuthority });
const other = issuer.issue('other', { extensions: ofAuthority });
const middle = issuer.issue('middle', { by: root, extensions: ofAuthority });
const issue = (name: string, by: Pair = root): Pair => issuer.issue(name, { by, extensions: ofNodeA });
const first = issue('first');
const belowMiddle = issue('chained', middle);
const chained = { ...belowMiddle, cert: belowMiddle.cert + middle.cert };

/** Writes the files of the node, and returns their directory. */
function install({ cert, key }: Pair, ca: string = root.cert): string {
  issuer.write('tls.crt', cert);
  issuer.write('tls.key', key);
  issuer.write('ca.crt', ca);
  return issuer.directory;
}

it('Open connections are checked again only when an authority is removed', () => {
  const trusting = (ca: string) => clientTlsOf({ ...first, ca }).current;
  const acceptor = new TlsAcceptor(trusting(root.cert), { secured: () => undefined, failed: () => undefined });
  const files = [root.cert, root.cert + middle.cert, root.cert, root.cert + other.cert, other.cert];
  expect(files.map((ca) => acceptor.renew(trusting(ca)))).toEqual([false, false, true, false, true]);
});

it.each([
  ['root authority', other, first],
  ['intermediate authority', middle, first],
  ['intermediate authority, which is also in the chain of the node,', middle, chained],
])('A client is disconnected and refused after its %s was removed', async (_kind, authority, ofNode) => {
  using directory = temporaryDirectory();
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const tls = install(ofNode, root.cert + authority.cert);
  await using node = await Holdfast.open({ ...quick, dataDir: directory.path, nodeId: 'a', listen, tls });
  const ofOther = { ...issue('app', authority), ca: root.cert };
  await using client = await Holdfast.connect({ endpoints: [listen], tls: ofOther, closeTimeout: 0 });
  const disconnected = new Promise((resolve) => client.on('disconnected', resolve));

  install(ofNode);
  await node.reload();

  await disconnected;
  await expect(Holdfast.connect({ endpoints: [listen], tls: ofOther })).rejects.toThrow('not trusted');
});

it('A node ends its own link to a peer whose authority was removed, so that it cannot go on leading', async () => {
  const ofPeer = clientTlsOf({ ...first, ca: root.cert }).current;
  const ofB = issuer.issue('b', { by: root, extensions: ofNodeA.map((line) => line.replace('node:a', 'node:b')) });
  let certificates = clientTlsOf({ ...ofB, ca: root.cert }).current;
  const peer = await new TestNode('a', { tls: { certificates: () => ofPeer } }).start();
  const node = await new TestNode('b', { tls: { certificates: () => certificates } }).start();
  onTestFinished(async () => void (await Promise.all([node.transport.close(), peer.transport.close()])));
  node.transport.setPeers([{ nodeId: 'a', address: peer.address }]);
  await node.until(() => node.ups.length > 0);

  certificates = clientTlsOf({ ...issue('foreign', other), ca: other.cert }).current;
  node.transport.renewCertificates();

  expect(node.downs).toMatchObject([{ nodeId: 'a', wasRefused: false }]);
  expect((await node.until(() => node.refusals[0])).refused.text).toContain('not from an authority in ca');
});

it('A process that takes over a shared node uses the newest files, not those of its own start', async () => {
  using directory = temporaryDirectory();
  const [port = 0] = await freePorts(1);
  const tls = install(first);
  const options = { ...quick, dataDir: directory.path, nodeId: 'a', listen: `127.0.0.1:${port}`, tls };
  const host = await Holdfast.open({ ...options, shared: true });
  await using next = await Holdfast.open({ ...options, shared: true });
  const takenOver = new Promise((resolve) => next.on('role', resolve));

  // Only the host follows the steps of a change of the authority.
  install(issue('renewed', other), other.cert);
  await host.close();
  await takenOver;

  const socket = connect({ host: '127.0.0.1', port, ca: other.cert });
  await once(socket, 'secureConnect');
  expect(socket.getPeerCertificate().subject.CN).toBe('renewed');
  socket.destroy();
});

it('A process of a fleet starts its node with the certificates and rules in force, while the files are wrong', () => {
  const founders = { a: '127.0.0.1:7401', b: '127.0.0.1:7402', c: '127.0.0.1:7403' };
  const files = { tls: install(first), auth: issuer.write('auth.json', '{ "rules": [] }') };
  const settings = checkJoiningOptions({
    join: 'auto',
    dataDir: 'd',
    nodeId: 'a',
    listen: founders.a,
    founders,
    ...files,
  });

  install({ ...first, key: other.key });
  issuer.write('auth.json', '{');
  const node = settings.node({ founds: false, members: founders });

  expect(node.tls).toBe(settings.own.tls);
  expect(node.access).toBe(settings.own.access);
});

it('A file that is a pipe is read once, and a reload keeps its content', async () => {
  needsPosix('mkfifo');
  const ca = join(issuer.directory, 'pipe');
  execFileSync('mkfifo', [ca]);
  const writer = new Subprocess([issuer.write('root.crt', root.cert), ca], { program: 'cp' });
  const store = clientTlsOf({ ca });
  const error = vi.fn();

  await store.reload({ clock: systemClock, logger: { ...silentLogger, error } });

  expect(error).not.toHaveBeenCalled();
  await writer.end();
});

it('Certificates, keys and tokens are refused beyond their limits of size', () => {
  const padded = (text: string, bytes: number): string => text.padEnd(bytes, '\n');
  const mebibytes = 2 * 1024 * 1024;
  const files = { ...first, ca: root.cert };
  for (const part of ['cert', 'key', 'ca'] as const) {
    const read = (source: string) => () => clientTlsOf({ ...files, [part]: source });
    expect(read(issuer.write('large', padded(files[part], mebibytes)))).not.toThrow();
    expect(read(issuer.write('large', padded(files[part], mebibytes + 1)))).toThrow('at most 2 MiB');
    expect(read(padded(files[part], mebibytes + 1))).toThrow('at most 2 MiB');
  }
  expect(tokenIn(issuer.write('large', padded('token', 65_536)), '--token-file')).toBe('token');
  expect(() => tokenIn(issuer.write('large', padded('token', 65_537)), '--token-file')).toThrow('at most 64 KiB');
});

it('A token is replaced without a gap by the steps of the manual', async () => {
  using directory = temporaryDirectory();
  const listen = `127.0.0.1:${(await freePorts(1))[0]}`;
  const allow = (...names: readonly string[]): string => {
    const hashOf = (name: string) => `sha256:${createHash('sha256').update(`token-of-${name}`).digest('hex')}`;
    const tokens = Object.fromEntries(names.map((name) => [name, hashOf(name)]));
    return issuer.write('tokens.json', JSON.stringify({ tokens, rules: [{ who: names, acquire: ['*'] }] }));
  };
  const connectAs = (name: string) => Holdfast.connect({ endpoints: [listen], token: `token-of-${name}` });
  await using node = await Holdfast.open({
    ...quick,
    dataDir: directory.path,
    listen,
    auth: allow('billing'),
    insecure: true,
  });
  await using former = await connectAs('billing');

  allow('billing', 'billing-2');
  await node.reload();
  await using renewed = await connectAs('billing-2');
  const kept = await renewed.acquireLock('kept');
  await (await former.acquireLock('job')).release();

  allow('billing-2');
  await node.reload();
  await (await renewed.acquireLock('job')).release();
  expect(kept.isHeld).toBe(true);
  await expect(former.acquireLock('job')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
});
