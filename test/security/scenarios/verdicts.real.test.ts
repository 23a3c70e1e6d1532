import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:tls';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast } from '../../../src/index.ts';
import { silentLogger, systemClock } from '../../../src/platform/index.ts';
import { checkClientOptions, checkNodeOptions, verifyTls } from '../../../src/settings.ts';
import { type CertificateStore, nodeTlsOf } from '../../../src/transport/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';
import {
  chained,
  type Files,
  failing,
  issuer,
  limited,
  middle,
  node,
  other,
  plain,
  root,
  working,
} from '../certificate-sets.ts';
import { keyOn, ofAuthority, ofNodeA } from '../issuer.ts';

afterAll(() => issuer.remove());

const written = ({ cert, key, ca }: Files) => ({
  cert: issuer.write('tls.crt', cert),
  key: issuer.write('tls.key', key),
  ca: issuer.write('ca.crt', ca),
});

/** Whether plain `node:tls` connects over TCP with these files on both sides, and both sides trust each other. */
async function connects(files: Files): Promise<boolean> {
  let server: Server | undefined;
  try {
    server = createServer({ ...files, requestCert: true }, (socket) =>
      socket.on('error', () => undefined).end('hello'),
    );
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const bound = server.address();
    const port = typeof bound === 'object' && bound !== null ? bound.port : 0;
    return (await connect({ ...files, host: '127.0.0.1', port }).toArray()).join('') === 'hello';
  } catch {
    return false;
  } finally {
    server?.close();
  }
}

const storeOfNode = (files: Files, options: object = {}): CertificateStore | undefined =>
  checkNodeOptions({ dataDir: 'data', nodeId: 'a', listen: '127.0.0.1:7400', tls: written(files), ...options }).tls
    ?.certificates;

const storeOfClient = (files: Files): CertificateStore | undefined =>
  checkClientOptions({ endpoints: ['127.0.0.1:7400'], tls: written(files) }).tls;

/** `starts`, or `warns: ` or `refuses: ` and the reason. */
async function startWith(read: () => CertificateStore | undefined): Promise<string> {
  const warnings: string[] = [];
  try {
    const store = read();
    await verifyTls(store, { ...silentLogger, warn: (_fields, text) => void warnings.push(text) });
    // `/readyz` would fail.
    if (Number(store?.current.expiresAt) < Date.now()) return 'starts, but counts as expired';
    return warnings.length === 0 ? 'starts' : `warns: ${warnings.join('; ')}`;
  } catch (error) {
    expect(error).toMatchObject({ code: 'INVALID_ARGUMENT' });
    return `refuses: ${String(error)}`;
  }
}

/** `replaced`, or `kept: ` and the reason. */
async function reloadWith(store: CertificateStore | undefined, files: Files): Promise<string> {
  const former = store?.current;
  const reasons: unknown[] = [];
  written(files);
  const logger = { ...silentLogger, error: (fields: object) => void reasons.push(Reflect.get(fields, 'reason')) };
  await store?.reload({ clock: systemClock, logger });
  return store?.current === former ? `kept: ${reasons[0]}` : 'replaced';
}

const first = node();

async function verdictsOn(files: Files) {
  return {
    connects: await connects(files),
    reload: await reloadWith(storeOfNode(first), files),
    start: await startWith(() => storeOfNode(files)),
  };
}

const saying = (verdict: string, cause: string): unknown =>
  expect.toSatisfy((text: string) => text.startsWith(verdict) && text.includes(cause), `${verdict} ${cause}`);

describe('The verdict of a node on its files equals that of a real connection', () => {
  it.each(Object.entries(working))('it accepts %s', async (_name, make) => {
    const files = make();
    expect(await verdictsOn(files)).toEqual({ connects: true, reload: 'replaced', start: 'starts' });
  });

  it.each(Object.entries(limited))('it does not change to %s, and warns at a start', async (_name, make) => {
    const [files, cause] = make();
    const expected = { connects: false, reload: saying('kept', cause), start: saying('warns', cause) };
    expect(await verdictsOn(files)).toEqual(expected);
  });

  it.each(Object.entries(failing))('it refuses %s, with the cause', async (_name, make) => {
    const [files, cause] = make();
    const expected = { connects: false, reload: saying('kept', cause), start: saying('refuses', cause) };
    expect(await verdictsOn(files)).toEqual(expected);
  });
});

const forHosts = (names: string): Files => node({ extensions: [`subjectAltName=URI:holdfast:node:a,${names}`] });

describe('A node', () => {
  it('that needs no TLS connection starts with a key that TLS cannot use, but not with a foreign certificate', async () => {
    const unusable = node({ key: keyOn('secp256k1') });
    for (const options of [{ insecure: true }, { listen: undefined }]) {
      expect(await startWith(() => storeOfNode(unusable, options))).toMatch(/^warns/);
      expect(await startWith(() => storeOfNode({ ...plain, ca: other.cert }, options))).toMatch(/^refuses/);
    }
  });

  it('that started with a warning accepts a renewal with the same fault, but none with a further one', async () => {
    const store = storeOfNode(forHosts('DNS:balancer.test'));
    expect(await reloadWith(store, forHosts('DNS:*.test,DNS:balancer.test'))).toBe('replaced');
    expect(await reloadWith(store, { ...plain, ca: plain.cert })).toMatch(/^kept.*restart the process/);
    expect(await reloadWith(store, plain)).toBe('replaced');
  });

  it('that advertises no host keeps at least one of the hosts of its certificate', async () => {
    const store = storeOfNode(forHosts('DNS:one.test,DNS:two.test'), { listen: '0.0.0.0:7400' });
    expect(await reloadWith(store, forHosts('DNS:three.test'))).toMatch(/^kept.*is not for one.test or two.test/);
    expect(await reloadWith(store, forHosts('DNS:two.test'))).toBe('replaced');
  });

  it('whose certificate has expired accepts any files that it could start with', async () => {
    const expired = node({ from: -9, to: -1 });
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - 5 * 86_400_000);
    const { certificates } = nodeTlsOf(written(expired), { nodeId: 'a', host: '127.0.0.1' });
    now.mockRestore();
    expect(await reloadWith(certificates, forHosts('DNS:balancer.test'))).toBe('replaced');
  });

  it('trusts its only root for clients too, although that is marked for servers, as in release 0.2.0', async () => {
    const ca = issuer.openssl(['x509', '-trustout', '-addtrust', 'serverAuth'], root.cert);
    expect(await startWith(() => storeOfNode({ ...plain, ca }))).toBe('starts');
  });

  it('expires with the later one of two copies of its authority', () => {
    const ending = issuer.issue('root', { extensions: ofAuthority, key: root.key, to: 1 });
    const { expiresAt } = storeOfNode({ ...plain, ca: ending.cert + root.cert })?.current ?? {};
    expect(expiresAt).toBeGreaterThan(Date.now() + 80 * 86_400_000);
  });

  it.each(['embedded', 'shared', 'fleet'])('does not open with files that TLS refuses: %s', async (mode) => {
    using directory = temporaryDirectory();
    const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const tls = written({ ...plain, ca: other.cert });
    const options = { dataDir: directory.path, nodeId: 'a', listen: a, tls, readyTimeout: 1_000 };
    const opening =
      mode === 'fleet'
        ? Holdfast.open({ ...options, join: 'auto', founders: { a, b, c } })
        : mode === 'shared'
          ? Holdfast.open({ ...options, shared: true })
          : Holdfast.open(options);
    await expect(opening).rejects.toThrow('tls: cert: the chain');
  });
});

describe('A running node', () => {
  const both = root.cert + other.cert;
  const foreign = { ...node({ by: other }), ca: other.cert };

  function running(store: CertificateStore | undefined): CertificateStore | undefined {
    const watch = store?.watch({ clock: systemClock, logger: silentLogger }, () => undefined);
    onTestFinished(() => watch?.cancel());
    return store;
  }

  it.each([
    ['all files of another authority', plain, foreign],
    ['a certificate of an authority that it did not trust before', plain, { ...foreign, ca: both }],
    ['a ca without the authority of its former certificate', { ...plain, ca: both }, foreign],
  ])('refuses %s, and names the steps of a change', async (_name, former, next) => {
    expect(await reloadWith(running(storeOfNode(former)), next)).toMatch(/^kept.*three steps.*A restart takes/);
  });

  it('changes its authority by the steps of the manual', async () => {
    const store = running(storeOfNode(plain));
    for (const files of [{ ...plain, ca: both }, { ...foreign, ca: both }, foreign]) {
      expect(await reloadWith(store, files)).toBe('replaced');
    }
  });

  it('changes its authority in one step if its certificate has expired', async () => {
    const expired = node({ from: -9, to: -1 });
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() - 5 * 86_400_000);
    const { certificates } = nodeTlsOf(written(expired), { nodeId: 'a', host: '127.0.0.1' });
    now.mockRestore();
    expect(await reloadWith(running(certificates), foreign)).toBe('replaced');
  });

  it('renews a self-signed certificate that is its own authority in one step', async () => {
    const selfSigned = (): Files => {
      const own = issuer.issue('a', { extensions: ofNodeA });
      return { ...own, ca: own.cert };
    };
    expect(await reloadWith(running(storeOfNode(selfSigned())), selfSigned())).toBe('replaced');
  });

  it('accepts the root that its ca has lacked', async () => {
    expect(await reloadWith(running(storeOfNode({ ...chained, ca: middle.cert })), chained)).toBe('replaced');
  });

  it('warns of the hosts that a renewal drops', async () => {
    const store = running(storeOfNode(forHosts('IP:127.0.0.1,DNS:balancer.test,DNS:a.nodes.test')));
    const warn = vi.fn();

    written(forHosts('IP:127.0.0.1,DNS:*.nodes.test'));
    await store?.reload({ clock: systemClock, logger: { ...silentLogger, warn } });

    expect(warn.mock.calls).toEqual([[{ hosts: ['balancer.test'] }, expect.stringContaining('not for balancer.test')]]);
  });
});

describe('A client', () => {
  it('warns if its key is not meant for signatures', async () => {
    const withUsage = (usage: string): Files => node({ extensions: [...ofNodeA, `keyUsage=critical,${usage}`] });

    expect(await startWith(() => storeOfClient(withUsage('digitalSignature')))).toBe('starts');
    expect(await startWith(() => storeOfClient(withUsage('keyEncipherment')))).toMatch(/^warns.*its key usage/);
  });

  it('starts with a certificate from an authority that only the nodes know, and renews it', async () => {
    const files = { ...plain, ca: other.cert };
    expect(await startWith(() => storeOfClient(files))).toBe('starts');
    expect(await reloadWith(storeOfClient(files), { ...chained, ca: other.cert })).toBe('replaced');
  });

  it.each([
    ['a ca without a root', { ...chained, ca: middle.cert }, 'no root authority'],
    ['a chain without its intermediate authority', node({ by: middle }), 'ends at "CN=middle"'],
    ['a key that TLS cannot use', node({ key: keyOn('secp256k1') }), 'secp256k1'],
  ])('does not change to %s', async (_name, files, cause) => {
    expect(await reloadWith(storeOfClient(chained), files)).toEqual(saying('kept', cause));
  });

  it('with a token does not change to a ca without a valid root', async () => {
    const expired = issuer.issue('root', { extensions: ofAuthority, from: -9, to: -1 });
    const store = checkClientOptions({ endpoints: ['127.0.0.1:7400'], tls: { ca: written(plain).ca } }).tls;
    expect(await reloadWith(store, { ...plain, ca: middle.cert })).toEqual(saying('kept', 'no root authority'));
    expect(await reloadWith(store, { ...plain, ca: expired.cert })).toEqual(saying('kept', 'expired on'));
    expect(await reloadWith(store, { ...plain, ca: other.cert })).toBe('replaced');
  });

  it('does not connect if its authority has expired', async () => {
    const expired = issuer.issue('root', { extensions: ofAuthority, key: root.key, from: -9, to: -1 });
    const tls = { ...plain, ca: expired.cert };
    const endpoints = [`127.0.0.1:${(await freePorts(1))[0]}`];
    await expect(Holdfast.connect({ endpoints, tls, readyTimeout: 1_000 })).rejects.toThrow('"CN=root" expired on');
  });
});
