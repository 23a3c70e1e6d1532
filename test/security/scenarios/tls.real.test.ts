import { readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { type ConnectOptions, Holdfast, type HoldfastOptions } from '../../../src/index.ts';
import { systemClock } from '../../../src/platform/index.ts';
import type { ClientAcceptor, TlsSecurity } from '../../../src/transport/index.ts';
import { CertificateStore, connectClient, sourcesIn } from '../../../src/transport/index.ts';
import { bulkProtocol, probeProtocol } from '../../../src/transport/tls/acceptor.ts';
import { Authority } from '../../support/authority.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { append, TestNode, Waitable } from '../../transport/node.ts';

const authority = new Authority();
const otherAuthority = new Authority('Other authority');
const local = ['DNS:localhost', 'IP:127.0.0.1'];
const ids = ['a', 'b', 'c'];
const directoryOf = (id: string): string => join(authority.directory, `node-${id}`);
for (const id of ids) authority.issue(id, { names: [`URI:holdfast:node:${id}`, ...local] }, directoryOf(id));
const billing = authority.issue('billing', { names: ['URI:app:billing'], purposes: 'clientAuth' });

const open: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (const each of open.splice(0).reverse()) await each();
});
afterAll(() => {
  authority.remove();
  otherAuthority.remove();
});

describe('A cluster with TLS', () => {
  it('serves clients with a certificate of its authority, and refuses all others with the reason', async () => {
    await using cluster = await InProcessCluster.start({ tls: authority });
    const client = await cluster.connect({ tls: billing.directory });
    await using lock = await client.acquireLock('invoices/1');
    expect(lock.fencingToken).toBeGreaterThan(0);

    const foreign = otherAuthority.issue('x');
    // The answer to an untrusted client does not say which cluster this is.
    const refused = (tls: ConnectOptions['tls'], message: string, clusterId?: string) =>
      expect(cluster.connect({ endpoints: cluster.endpoints.slice(0, 1), tls, clusterId })).rejects.toMatchObject({
        code: 'PERMISSION_DENIED',
        message: expect.stringContaining(message),
      });
    await Promise.all([
      refused(undefined, 'this node accepts only encrypted connections: set the option tls'),
      refused({ ca: authority.ca }, 'neither a certificate of a trusted authority nor a token', 'another'),
      refused({ ca: authority.ca }, 'neither a certificate of a trusted authority nor a token'),
      refused({ ca: otherAuthority.ca }, 'not from an authority in ca, or not valid: '),
      refused({ cert: foreign.cert, key: foreign.key, ca: authority.ca }, 'its certificate is not trusted'),
    ]);
  });

  it('says what to do when only the client uses TLS', async () => {
    await using cluster = await InProcessCluster.start();
    const connecting = cluster.connect({
      endpoints: cluster.endpoints.slice(0, 1),
      tls: billing.directory,
      readyTimeout: 3_000,
    });
    await expect(connecting).rejects.toThrow(/TLS/);
    await cluster.connect({ tls: billing.directory, insecure: true });
  });

  it('starts in plaintext and changes to TLS node by node, while locks stay held', async () => {
    await using cluster = await InProcessCluster.start();
    const client = await cluster.connect({ tls: billing.directory, insecure: true });
    const lock = await client.acquireLock('moving');
    const restart = async (changes: Partial<HoldfastOptions>) => {
      for (const node of [...cluster.nodes]) {
        const id = await cluster.close(node);
        await cluster.open(id, { tls: directoryOf(id), ...changes });
      }
    };
    await restart({ insecure: true });
    await restart({});
    expect(lock.isHeld).toBe(true);
    expect(await client.verify(lock)).toBe(true);
    await expect(cluster.connect({ readyTimeout: 500 })).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
    });
  });
});

const tlsOf = (issued: { readonly directory: string }): TlsSecurity => {
  const store = new CertificateStore(sourcesIn(issued.directory), { kind: 'node', refusal: () => undefined });
  return { certificates: () => store.current };
};

describe('A certificate of the same authority', () => {
  const pair = async (tls: TlsSecurity | undefined) => {
    const a = await new TestNode('a', { tls: tlsOf({ directory: directoryOf('a') }) }).start();
    const b = await new TestNode('b', { tls }).start();
    open.push(
      () => a.transport.close(),
      () => b.transport.close(),
    );
    b.transport.setPeers([{ nodeId: 'a', address: a.address }]);
    return { a, b };
  };

  it.each([
    ['of a client', { names: ['DNS:client.test'] }, 'is not for the URI holdfast:node:b'],
    ['of another node', { names: ['URI:holdfast:node:c', ...local] }, 'belongs to node c, not to b'],
  ])('%s cannot impersonate node b', async (_name, options, message) => {
    const { b } = await pair(tlsOf(authority.issue('x', options)));
    const { refused } = await b.until(() => b.refusals[0]);
    expect(refused).toMatchObject({ by: 'peer', code: 'UNAUTHENTICATED', text: expect.stringContaining(message) });
    expect(b.ups).toEqual([]);
  });

  it('that has expired is named in the error, with advice', async () => {
    const expired = authority.issue('a', { names: ['URI:holdfast:node:a', ...local], days: 0 });
    const valid = tlsOf({ directory: directoryOf('a') }).certificates();
    const [cert, key] = [readFileSync(expired.cert, 'utf8'), readFileSync(expired.key, 'utf8')];
    const options = { ...valid.options, cert, key };
    const a = await new TestNode('a', { tls: { certificates: () => ({ ...valid, options }) } }).start();
    const b = await new TestNode('b', { tls: tlsOf({ directory: directoryOf('b') }) }).start();
    open.push(
      () => a.transport.close(),
      () => b.transport.close(),
    );
    b.transport.setPeers([{ nodeId: 'a', address: a.address }]);

    const { refused } = await b.until(() => b.refusals[0]);

    expect(refused.text).toMatch(/has expired: replace the files at that node/);
  });

  it('of node b is accepted as b, and a node without TLS is not', async () => {
    const { b } = await pair(tlsOf({ directory: directoryOf('b') }));
    await b.until(() => b.ups.length > 0);
    const { b: plain } = await pair(undefined);
    const { refused } = await plain.until(() => plain.refusals[0]);
    expect(refused.text).toContain('only encrypted connections');
  });
});

it('Log entries have an encrypted connection of their own', async () => {
  const [a, b] = await Promise.all(
    ['a', 'b'].map((id) => new TestNode(id, { tls: tlsOf({ directory: directoryOf(id) }) }).start()),
  );
  if (a === undefined || b === undefined) throw new Error('two nodes were started');
  const proxy = await TcpProxy.to(b.port);
  open.push(
    () => a.transport.close(),
    () => b.transport.close(),
    async () => proxy.close(),
  );
  a.transport.setPeers([{ nodeId: 'b', address: proxy.address }]);
  await a.until(() => a.ups.length > 0);

  for (let request = 1; request <= 20; request += 1) a.transport.send(b.member, [append(a, b, request, 100_000)]);
  await b.until(() => b.messages('append').length === 20);

  expect(proxy.connections.map(({ kind }) => kind).toSorted()).toEqual(['bulk', 'tls']);
  expect(a.warnings).toEqual([]);
});

const isCheck = (first: Buffer): boolean => first.includes(probeProtocol);

/** A man in the middle that forwards some connections, and answers all others itself. */
async function interceptor(port: number, impostor: number, isPassedOn = isCheck) {
  const answered = new Waitable();
  let count = 0;
  const server = createServer((near) => {
    near.once('data', (first: Buffer) => {
      const far = connect(isPassedOn(first) ? port : impostor, '127.0.0.1');
      for (const socket of [near, far]) socket.on('error', () => undefined);
      far.write(first);
      near.pipe(far).pipe(near);
      if (isPassedOn(first)) return;
      count += 1;
      answered.happened();
    });
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  open.push(async () => server.close());
  const bound = server.address();
  const address = typeof bound === 'object' && bound !== null ? `127.0.0.1:${bound.port}` : '';
  return { address, hasAnswered: (times: number) => answered.until(() => count >= times) };
}

it('A certificate of another authority gets no log entries, even if the process accepts it elsewhere', async () => {
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0');
  open.push(async () => vi.unstubAllEnvs());
  const a = await new TestNode('a', { tls: tlsOf({ directory: directoryOf('a') }) }).start();
  const b = await new TestNode('b', { tls: tlsOf({ directory: directoryOf('b') }) }).start();
  const foreign = tlsOf(otherAuthority.issue('a', { names: ['URI:holdfast:node:a', ...local] }));
  const impostor = await new TestNode('a', { tls: foreign }).start();
  for (const { transport } of [a, b, impostor]) open.push(() => transport.close());
  const { address } = await interceptor(a.port, impostor.port, (first) => !first.includes(bulkProtocol));

  b.transport.setPeers([{ nodeId: 'a', address }]);
  await b.until(() => b.ups.length > 0 && b.warnings.length > 0);

  // The impostor would refuse an introduction, so it has not got one.
  expect(impostor.warnings.map(({ kind }) => kind)).not.toContain('refused:UNAUTHENTICATED');
  expect(b.warnings).toMatchObject([{ kind: 'bulk', text: expect.stringContaining('certificate') }]);
});

describe('A man in the middle with a server certificate of the same authority', () => {
  const between = async (clients?: ClientAcceptor, isPassedOn = isCheck) => {
    const a = await new TestNode('a', { tls: tlsOf({ directory: directoryOf('a') }) }).start();
    const other = tlsOf(authority.issue('other', { names: ['DNS:other.test'] }));
    const impostor = await new TestNode('a', { tls: other, ...(clients && { clients }) }).start();
    open.push(
      () => a.transport.close(),
      () => impostor.transport.close(),
    );
    return interceptor(a.port, impostor.port, isPassedOn);
  };

  it('cannot impersonate a node to another node', async () => {
    const { address, hasAnswered } = await between();
    const b = await new TestNode('b', { tls: tlsOf({ directory: directoryOf('b') }) }).start();
    open.push(() => b.transport.close());
    b.transport.setPeers([{ nodeId: 'a', address }]);
    await Promise.race([hasAnswered(3), b.until(() => b.ups.length > 0)]);
    expect(b.ups).toEqual([]);
  });

  it('gets no log entries', async () => {
    const { address } = await between(undefined, (first) => !first.includes(bulkProtocol));
    const b = await new TestNode('b', { tls: tlsOf({ directory: directoryOf('b') }) }).start();
    open.push(() => b.transport.close());
    b.transport.setPeers([{ nodeId: 'a', address }]);
    await b.until(() => b.ups.length > 0);
    expect(b.warnings).toMatchObject([{ kind: 'bulk', text: expect.stringContaining('node:a') }]);
  });

  it('gets no token from a client', async () => {
    const heard: unknown[] = [];
    const { address } = await between({
      accept: ({ proof }) => {
        heard.push(proof?.token);
        return { code: 'NOT_READY', text: 'thank you' };
      },
    });
    const store = new CertificateStore({ ca: authority.ca }, { kind: 'client' });
    await new Promise<unknown>((closed) => {
      connectClient({
        endpoint: address,
        hello: { clusterId: undefined, label: 'x', requireLeader: true, levels: knownLevels },
        handlers: { receive: () => undefined, drained: () => undefined, closed },
        clock: systemClock,
        insecure: false,
        tls: { certificates: () => store.current },
        token: 'secret',
        dialTimeoutMs: 700,
      });
    });
    expect(heard).toEqual([]);
  });
});

describe('The access rules of a cluster', () => {
  it('cause a warning if a peer without a certificate could impersonate a node', async () => {
    const lines: string[] = [];
    const log = (_fields: object, text: string) => void lines.push(text);
    const logger = { debug: log, info: log, warn: log, error: log };
    using directory = temporaryDirectory();
    const auth = { rules: [{ who: 'ops', admin: true }] };
    const node = await Holdfast.open({ dataDir: directory.path, listen: '127.0.0.1:0', auth, insecure: true, logger });
    await node.close();
    expect(lines).toContain('the rules of the option auth can be evaded without encryption: set the option tls');
  });

  it('are enforced for clients, name the client and the denied action, and never block a release', async () => {
    const rules = join(authority.directory, 'auth.json');
    const write = (...acquire: readonly string[]) =>
      writeFileSync(rules, JSON.stringify({ rules: [{ who: 'app:billing', acquire, inspect: ['invoices/*'] }] }));
    write('invoices/*');
    await using cluster = await InProcessCluster.start({ tls: authority, node: { auth: rules } });
    const client = await cluster.connect({ tls: billing.directory });
    const lock = await client.acquireLock('invoices/1');
    await expect(client.acquireLock('payroll')).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
      outcome: 'not-applied',
      message: '"app:billing" may not acquire "payroll" (it may acquire invoices/*)',
    });
    await expect(
      client.forceRelease('invoices/1', { actor: 'x', reason: 'y', token: lock.fencingToken }),
    ).rejects.toMatchObject({
      code: 'PERMISSION_DENIED',
    });
    await expect(client.sessions()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
    await using other = await cluster.leader.acquireLock('payroll');
    expect(other.isHeld).toBe(true);
    expect((await client.list()).locks.map(({ name }) => name)).toEqual(['invoices/1']);

    write('nothing');
    await Promise.all(cluster.nodes.map((node) => node.reload()));
    await expect(client.acquireLock('invoices/2')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
    await lock.release();
    await using next = await cluster.leader.tryAcquireLock('invoices/1');
    expect(next?.isHeld).toBe(true);
  });
});
