import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runDoctor } from '../../src/cli/inspect/doctor.ts';
import { showStatus } from '../../src/cli/inspect/status.ts';
import { knownLevels } from '../../src/commands/index.ts';
import { dedicateProcess } from '../../src/host/embedded/index.ts';
import { Holdfast, type HoldfastNode, type HoldfastOptions } from '../../src/index.ts';
import { DirectoriesCopy } from '../formats/golden.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';
import { freePorts, portOf } from '../support/ports.ts';
import { TcpProxy } from '../support/proxy.ts';
import { pollMsMax } from '../support/waiting.ts';
import { doctor, flagsFor, printedBy } from './doctor-run.ts';

/** Passes connections to these addresses in turn. Without any, it accepts them and stays silent. */
async function balancerFor(addresses: readonly string[]): Promise<string> {
  const isSilent = addresses.length === 0;
  const proxy = await TcpProxy.to(isSilent ? await freePorts(1) : addresses.map(portOf));
  onTestFinished(() => proxy.close());
  if (isSilent) proxy.hold();
  return proxy.address;
}

/** A node that is a cluster of its own. A long election timeout keeps a busy machine from looking like a blocked loop. */
async function single(options: Partial<HoldfastOptions> = {}): Promise<{ node: HoldfastNode; endpoint: string }> {
  const directory = temporaryDirectory();
  const usual = { dataDir: join(directory.path, 'data'), listen: '127.0.0.1:0', electionTimeout: 60_000 };
  const node = await Holdfast.open({ ...usual, ...options });
  onTestFinished(async () => {
    await node.close();
    directory.remove();
  });
  // A new cluster raises its level just after it has opened, and doctor reports the low one. A sealed one waits longer.
  if (options.sealed !== true) await vi.waitFor(() => expect(node.status().level).toBe(knownLevels.max), pollMsMax);
  return { node, endpoint: `127.0.0.1:${node.status().members[0]?.address.split(':')[1]}` };
}

describe('a single node', () => {
  it('on loopback and with sealed only lacks a spare, and the check changes nothing', async () => {
    const { node, endpoint } = await single({ sealed: true });
    await node.unseal({ wait: false });
    // A new cluster raises its level by itself before the first session.
    await node.acquireLock('held');
    const before = node.status();

    const { code, findings } = await doctor([endpoint]);

    const texts = {
      message: expect.stringContaining('the only voter'),
      remedy: expect.stringContaining('three voters'),
    };
    expect(findings).toEqual([{ check: 'spare', severity: 'warning', nodeId: null, ...texts }]);
    expect(code).toBe(0);
    expect(node.status()).toMatchObject({ commitIndex: before.commitIndex, level: before.level });
    expect(await printedBy(() => showStatus(flagsFor([endpoint])))).toMatchObject({ code: 0, errors: '' });
  });

  it('is told to set sealed against a second cluster, because it cannot have join', async () => {
    const { findings } = await doctor([(await single()).endpoint]);

    expect(findings.find(({ check }) => check === 'second-cluster')?.remedy).toContain('--sealed');
  });

  it('that was upgraded from level 5 has raised its level, and is not told to', async () => {
    using copy = new DirectoriesCopy({ release: '0.4.0', name: 'one-node-stopped' });
    const [port] = await freePorts(1);
    const listen = `127.0.0.1:${port}`;
    await using node = await Holdfast.open({ nodeId: 'a', dataDir: copy.of('a'), listen });

    const { findings } = await doctor([listen]);

    expect([node.status().level, findings.filter(({ check }) => check === 'level')]).toEqual([knownLevels.max, []]);
  });

  it('beyond loopback is warned of plaintext and missing permissions', async () => {
    const [port] = await freePorts(1);
    const { endpoint } = await single({ listen: `0.0.0.0:${port}`, advertise: `127.0.0.1:${port}`, insecure: true });

    expect((await doctor([endpoint])).short).toEqual([
      'warning permissions node',
      'warning plaintext node',
      'warning second-cluster node',
      'warning spare',
    ]);
  });

  it('hides its configuration, quotas and losses from a client without those permissions', async () => {
    const { endpoint } = await single({ auth: { rules: [{ who: '*', acquire: ['*'] }] }, insecure: true });

    const { code, short } = await doctor([endpoint]);

    const hidden = [
      'certificate node',
      'losses',
      'permissions node',
      'plaintext node',
      'quota',
      'releases node',
      'second-cluster node',
    ];
    expect(short).toEqual([...hidden.map((check) => `unknown ${check}`), 'warning spare']);
    expect(code).toBe(0);
  });

  it.each([
    { rights: { admin: true }, isShown: true },
    { rights: { inspect: ['*'] }, isShown: true },
    { rights: { inspect: ['app/*'] }, isShown: false },
  ])('shows its quotas to a client with $rights: $isShown', async ({ rights, isShown }) => {
    const { endpoint } = await single({ auth: { rules: [{ who: '*', ...rights }] }, insecure: true });

    expect((await doctor([endpoint])).short.includes('unknown quota')).toBe(!isShown);
  });

  it('is warned for as long as it refuses its file of permissions', async () => {
    const directory = temporaryDirectory();
    onTestFinished(() => directory.remove());
    const auth = join(directory.path, 'auth.json');
    const rules = JSON.stringify({ rules: [{ who: '*', admin: true }] });
    writeFileSync(auth, rules, { mode: 0o600 });
    const { node, endpoint } = await single({ auth, insecure: true });
    const findingsWith = async (text: string): Promise<readonly string[]> => {
      writeFileSync(auth, text);
      await node.reload();
      return (await doctor([endpoint])).short;
    };

    expect(await findingsWith('{')).toContain('warning permissions node');
    expect(await findingsWith(rules)).not.toContain('warning permissions node');
  });

  it('reports lost locks, whose names stay text', async () => {
    const { node, endpoint } = await single();
    const name = 'orders/\u202e7';
    const lock = await node.acquireLock(name);
    await node.forceRelease(name, { actor: 'anna', reason: 'a test' });
    await lock.release().catch(() => undefined);

    const { out } = await printedBy(() => runDoctor(flagsFor([endpoint])));

    expect(out).toContain('warning: losses\n  at least 1 lock was lost in the last 60 min: 1 by a forced release');
    expect(out).toContain('orders/\\u{202e}7');
    expect(out).toMatch(/1 node checked: 0 errors, 3 warnings, 0 unknown\n$/);
  });

  it('does not call locks lost that were handed over, or given up by closing a client', async () => {
    const { node, endpoint } = await single();
    const client = await Holdfast.connect({ endpoints: [endpoint] });
    await client.acquireLock('closed');
    const { ticket } = await client.acquireLock('handed-over', { transferable: true });
    if (ticket !== undefined) await node.attachLock(ticket);
    await client.close();

    expect((await node.recentLosses({ limit: 0 }))?.countsByCause).toEqual({ closed: 1, 'handed-over': 1 });
    expect((await doctor([endpoint])).short).toEqual(['warning second-cluster node', 'warning spare']);
  });

  it('beside an endpoint where nobody listens is a warning on that endpoint', async () => {
    const { endpoint } = await single();
    const [port] = await freePorts(1);

    const { code, short } = await doctor([endpoint, `127.0.0.1:${port}`]);

    expect(short).toEqual(['warning endpoint', 'warning second-cluster node', 'warning spare']);
    expect(code).toBe(0);
  });

  it('keeps its checkup out of every public status', async () => {
    const { node, endpoint } = await single();
    await using client = await Holdfast.connect({ endpoints: [endpoint] });

    const { out } = await printedBy(() => showStatus({ ...flagsFor([endpoint]), json: true }));

    for (const status of [node.status(), await client.status(), JSON.parse(out).nodes[0].status]) {
      expect(status).toHaveProperty('nodeId', 'node');
      expect(status).not.toHaveProperty('checkup');
    }
    expect(Object.keys(JSON.parse(out).nodes[0])).toEqual(['endpoint', 'status']);
  });

  it('without a thread is warned after its event loop was blocked, unless it has its process to itself', async () => {
    const timings = { heartbeatInterval: 20, electionTimeout: 100 };
    const { endpoint } = await single(timings);
    using _dedicated = dedicateProcess();
    const served = await single(timings);

    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);

    const blocksAt = async (at: string) => (await doctor([at])).findings.filter(({ check }) => check === 'event-loop');
    expect(await blocksAt(endpoint)).toMatchObject([{ severity: 'warning', nodeId: 'node' }]);
    expect(await blocksAt(served.endpoint)).toEqual([]);
  });

  it('with a full disk grants nothing, which is an error for doctor and a remark for status', async () => {
    const { endpoint } = await single({ limits: { freeDiskBytes: Number.MAX_SAFE_INTEGER } });

    expect(await doctor([endpoint])).toMatchObject({
      code: 69,
      short: ['error grants node', 'warning disk node', 'warning second-cluster node', 'warning spare'],
    });
    expect(await printedBy(() => showStatus(flagsFor([endpoint])))).toMatchObject({
      code: 0,
      errors: expect.stringContaining('nothing is granted, because the disk of the leader'),
    });
  });
});

it('nodes of different clusters are an error, also with the same id and behind one balancer', async () => {
  const endpoints = (await Promise.all([single(), single()])).map(({ endpoint }) => endpoint);
  const short = ['error clusters', 'warning second-cluster node', 'warning second-cluster node'];

  expect(await doctor(endpoints)).toMatchObject({ code: 69, short });
  expect(await doctor([await balancerFor(endpoints)])).toMatchObject({ code: 69, short });
  expect(await printedBy(() => showStatus(flagsFor(endpoints)))).toMatchObject({
    code: 69,
    errors: expect.stringContaining('2 different clusters, which share no locks'),
  });
});

it('an endpoint that hangs is an error after --connect-timeout', async () => {
  expect(await doctor([await balancerFor([])], { connectTimeout: 200 })).toMatchObject({
    code: 69,
    short: ['error endpoint'],
  });
});

describe('a cluster of three', () => {
  let cluster: InProcessCluster;
  beforeAll(async () => {
    cluster = await InProcessCluster.start();
  });
  afterAll(() => cluster.stop());

  const findingsAt = async (endpoints: readonly string[]): Promise<readonly string[]> =>
    (await doctor(endpoints)).short;
  const polling = { timeout: pollMsMax, interval: 200 };

  it('that was started without join could form a second one, which any one endpoint shows of all members', async () => {
    const expected = ['a', 'b', 'c'].map((id) => `warning second-cluster ${id}`);

    await vi.waitFor(async () => expect(await findingsAt(cluster.endpoints.slice(0, 1))).toEqual(expected), polling);
  });

  it('tells a client of a follower how far the members are behind', async () => {
    await vi.waitFor(async () => {
      const { nodeId } = cluster.follower.status();
      await using client = await cluster.connect({ endpoints: [cluster.addressOf(nodeId)], requireLeader: false });

      const members = await client.members();

      expect(await client.status()).toMatchObject({ nodeId, role: 'follower' });
      expect(members.find(({ id }) => id === nodeId)).toMatchObject({
        behind: expect.any(Number),
        silentMs: expect.any(Number),
      });
    }, polling);
  });

  it('with a member down is a warning, and status keeps its exit code and points to doctor', async () => {
    const id = await cluster.close(await vi.waitFor(() => cluster.follower, polling));

    await vi.waitFor(async () => {
      const short = expect.arrayContaining([`warning member ${id}`, 'warning spare']);
      expect(await doctor(cluster.endpoints)).toMatchObject({ code: 0, short });
      expect(await printedBy(() => showStatus(flagsFor(cluster.endpoints)))).toMatchObject({
        code: 0,
        errors: expect.stringMatching(/start . again.*one more voter fails.*"holdfast doctor"/s),
      });
    }, polling);
  });

  it('with rules at one member is warned of that, and counts it as running if it refuses the client', async () => {
    const running = cluster.nodes.map((node) => node.status().nodeId);
    const id = cluster.ids.find((each) => !running.includes(each)) ?? '';
    await cluster.open(id, { auth: { rules: [{ who: '*', admin: true }] }, insecure: true });
    await vi.waitFor(async () => expect(await findingsAt(cluster.endpoints)).toContain('warning permissions'), polling);

    vi.stubEnv('HOLDFAST_TOKEN', 'unknown');
    onTestFinished(() => void vi.unstubAllEnvs());

    const expected = [`unknown member ${id}`, ...running.toSorted().map((each) => `warning second-cluster ${each}`)];
    await vi.waitFor(async () => expect(await findingsAt(cluster.endpoints)).toEqual(expected), polling);
  });
});

it('a member that advertises a wrong port is a warning, unlike one with a second address that works', async () => {
  const cluster = await InProcessCluster.start();
  onTestFinished(() => cluster.stop());
  const polling = { timeout: pollMsMax, interval: 200 };
  const id = await cluster.close(await vi.waitFor(() => cluster.follower, polling));
  const real = cluster.addressOf(id);
  const [port] = await freePorts(1);
  const advertise = `127.0.0.1:${port}`;
  const links = async () => (await doctor(cluster.endpoints)).findings.filter(({ check }) => check === 'link');

  const node = await cluster.open(id, { advertise });

  const message = `${id} advertises ${advertise} (tried from here: nobody listens there), but another node reaches it at ${real}`;
  await vi.waitFor(
    async () => expect(await links()).toMatchObject([{ severity: 'warning', nodeId: id, message }]),
    polling,
  );

  await cluster.close(node);
  const second = await balancerFor([real]);
  await cluster.open(id, { advertise: second });

  await vi.waitFor(async () => {
    expect(cluster.leader.status().members).toContainEqual(expect.objectContaining({ id, address: second }));
    expect(await links()).toEqual([]);
  }, polling);
});
