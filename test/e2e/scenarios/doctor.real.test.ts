import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Holdfast } from 'holdfast';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import type { ClientFlags } from '../../../src/cli/common/connect.ts';
import { doctor } from '../../cli/doctor-run.ts';
import { lastRelease } from '../../formats/last-release.ts';
import { Issuer, ofAuthority } from '../../security/issuer.ts';
import { run } from '../../support/cli.ts';
import { freeAddresses } from '../../support/ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { pollMsMax } from '../../support/waiting.ts';
import { needsLinux } from '../../systems.ts';
import { lockHoldingNode, untilHolding } from '../lock-holding-node.ts';
import { builtRelease, commitOf } from '../released-build.ts';

const issuer = new Issuer();
afterAll(() => issuer.remove());
const authority = issuer.issue('authority', { extensions: ofAuthority });
const ca = issuer.write('ca.crt', authority.cert);
const three = ['a', 'b', 'c'];
const polling = { timeout: pollMsMax, interval: 500 };

/** The last nodes of a cluster would wait in vain for a majority. */
const closeTimeout = 500;

let directories = 0;
const newDataDir = (): string => join(issuer.directory, `data-${++directories}`);

function tlsOfNode(id: string, days = 60): { cert: string; key: string; ca: string } {
  const extensions = [`subjectAltName=URI:holdfast:node:${id},IP:127.0.0.1`];
  return { ...issuer.issue(id, { by: authority, extensions, to: days }), ca };
}

function flagsOfClient(name: string, days = 60): Partial<ClientFlags> {
  const { cert, key } = issuer.issue(name, { by: authority, extensions: ['extendedKeyUsage=clientAuth'], to: days });
  return { tlsCa: ca, tlsCert: issuer.write(`${name}.crt`, cert), tlsKey: issuer.write(`${name}.key`, key) };
}

async function closedAtEnd<T extends { close(): Promise<void> }>(opening: Promise<T>): Promise<T> {
  const opened = await opening;
  onTestFinished(() => opened.close());
  return opened;
}

it('finds nothing in a cluster of three with TLS, permissions, threads and join', async () => {
  const members = await freeAddresses(three);
  const auth = { rules: [{ who: 'ops', inspect: ['*'], admin: true }] };
  const options = three.map((nodeId) => {
    const listen = `0.0.0.0:${members[nodeId]?.split(':')[1]}`;
    return { nodeId, members, listen, dataDir: newDataDir(), tls: tlsOfNode(nodeId), auth, closeTimeout };
  });
  const founders = await Promise.all(options.map((each) => Holdfast.open(each)));
  await Promise.all(founders.map((node) => node.close()));
  await Promise.all(options.map((each) => closedAtEnd(Holdfast.open({ ...each, thread: true, join: true }))));
  const { tlsCert, tlsKey } = flagsOfClient('ops');
  const environment = {
    HOLDFAST_ENDPOINTS: members['a'],
    HOLDFAST_TLS_CA: ca,
    HOLDFAST_TLS_CERT: tlsCert,
    HOLDFAST_TLS_KEY: tlsKey,
  };

  await vi.waitFor(async () => {
    expect(await run(['doctor'], environment)).toEqual({ code: 0, out: '3 nodes checked: no findings', stderr: '' });
  }, polling);
});

it('warns of a certificate near its end, and finds an error when that of a node or its own has expired', async () => {
  const { a = '', b = '' } = await freeAddresses(['a', 'b']);
  const flags = flagsOfClient('ops');
  const open = (nodeId: string, listen: string, days: number): Promise<unknown> =>
    closedAtEnd(Holdfast.open({ nodeId, listen, dataDir: newDataDir(), tls: tlsOfNode(nodeId, days) }));
  await Promise.all([open('a', a, 20), open('b', b, 4 / 86_400)]);

  const ending = {
    check: 'certificate',
    severity: 'warning',
    nodeId: 'a',
    message: expect.stringContaining('in 20 days'),
  };
  expect((await doctor([a], flags)).findings).toContainEqual(expect.objectContaining(ending));
  await vi.waitFor(
    async () => expect(await doctor([b], flags)).toMatchObject({ code: 77, short: ['error certificate'] }),
    polling,
  );
  expect(await doctor([a, b], flags)).toMatchObject({ code: 69, short: expect.arrayContaining(['error certificate']) });
  expect(await doctor([a], flagsOfClient('former', -0.5))).toMatchObject({ code: 77, short: ['error certificate'] });
});

it('warns of little heap, few descriptors and a clock that is ahead', async () => {
  needsLinux('the count of descriptors');
  const { a: listen = '' } = await freeAddresses(['a']);
  const program = fileURLToPath(new URL('../programs/strained-node.mjs', import.meta.url));
  const options = JSON.stringify({ nodeId: 'a', listen, dataDir: newDataDir() });
  const words = [process.execPath, '--expose-gc', '--max-old-space-size=80', program, options, '80', '170'];
  const node = new Subprocess(['-c', 'ulimit -n 256 && exec "$@"', 'sh', ...words], { program: 'sh' });
  onTestFinished(async () => void (await node.kill()));
  await node.nextLine();

  const expected = expect.arrayContaining(['warning clock a', 'warning descriptors a', 'warning heap a']);
  await vi.waitFor(async () => expect((await doctor([listen])).short).toEqual(expected), polling);
});

it('warns only the founders of a fleet that lack founded, and a shared node of nothing but its missing spare and seal', async () => {
  const { shared: listen = '', ...founders } = await freeAddresses([...three, 'shared']);
  const open = (nodeId: string, dataDir: string, founded: boolean) =>
    closedAtEnd(
      Holdfast.open({ join: 'auto', nodeId, listen: founders[nodeId] ?? '', founders, dataDir, founded, closeTimeout }),
    );
  const dataDir = newDataDir();
  const [first] = await Promise.all([
    open('a', dataDir, false),
    open('b', newDataDir(), false),
    open('c', newDataDir(), false),
  ]);
  await vi.waitFor(() => first.raiseLevel(), polling);
  await first.close();
  await open('a', dataDir, true);
  await closedAtEnd(Holdfast.open({ shared: true, listen, dataDir: newDataDir() }));
  const findingsAt = async (endpoints: readonly string[]): Promise<readonly string[]> =>
    (await doctor(endpoints)).short;

  const expected = ['warning second-cluster b', 'warning second-cluster c'];
  await vi.waitFor(async () => expect(await findingsAt(Object.values(founders))).toEqual(expected), polling);
  const ofShared = ['warning second-cluster node', 'warning spare'];
  await vi.waitFor(async () => expect(await findingsAt([listen])).toEqual(ofShared), polling);
});

it('checks nodes of the last release too, and warns of mixed releases', async (context) => {
  const released = await builtRelease(commitOf[lastRelease]);
  if ('missing' in released) return context.skip(released.missing);
  await using cluster = await ProcessCluster.prepare(three);
  const former = { program: lockHoldingNode(), release: released.root };
  const present = { program: lockHoldingNode({ thread: true }) };
  await Promise.all(three.map((id) => untilHolding(cluster.start(id, id === 'c' ? present : former))));

  await vi.waitFor(async () => {
    const { code, short } = await doctor(cluster.endpoints);
    expect(short).toEqual(['warning releases', ...three.map((id) => `warning second-cluster ${id}`)]);
    expect(code).toBe(0);
  }, polling);
});
