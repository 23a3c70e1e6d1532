import { afterEach, expect, it } from 'vitest';
import { FleetProvider } from '../../src/api/provider/index.ts';
import type { HostedNode } from '../../src/client/index.ts';
import { HostInbox } from '../../src/host/contract/index.ts';
import { SwitchingHost } from '../../src/host/remote/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { NodeClock, SimulatedCluster } from '../../src/testing/index.ts';
import { VirtualTimeControl } from '../../src/testing/stepped-time.ts';

let pace: VirtualTimeControl;
afterEach(() => pace.close());

/** Three nodes, and a process beside them that can use any of them, or host one. */
function setUp() {
  pace = new VirtualTimeControl();
  const cluster = new SimulatedCluster(['a', 'b', 'c'], { time: pace.time });
  cluster.startAll();
  cluster.untilReady();
  const clock = new NodeClock(pace.time);
  const [logger, label, inbox] = [silentLogger, 'worker', new HostInbox()];
  const dialling = {
    clock,
    random: cluster.random,
    logger,
    label,
    insecure: true,
    dial: cluster.dialFrom(label, clock),
  };
  const host = new SwitchingHost({ ...dialling, pingIntervalMs: 200 }, inbox);
  const provider = new FleetProvider({
    host,
    inbox,
    label,
    settings: { logger, sessionTtl: 4_000, closeTimeout: 1_000 },
  });
  const { connection } = host;
  connection.gateway.start(() => undefined);
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await pace.until(() => isSettled, 30_000);
    return promise;
  };
  const hosted = (nodeId: string): HostedNode => {
    const process = cluster.processes.get(nodeId);
    if (process === undefined) throw new Error(`no node ${nodeId}`);
    const { runtime, service } = process;
    const figures = () => ({
      ...runtime.figures(),
      certificateExpiresAt: undefined,
      heap: undefined,
      loopDelays: undefined,
    });
    return { service, outage: undefined, status: () => runtime.status(), figures };
  };
  return { cluster, connection, inbox, provider, settle, hosted };
}

it('a process keeps its locks and queue positions when it starts to host a node, and when that stops', async () => {
  const { cluster, connection, provider, settle, hosted } = setUp();
  const roles: string[] = [];
  provider.on('role', (role) => roles.push(role));
  const others = ['b:7400', 'c:7400'];
  connection.connect({ endpoints: others });
  const held = await settle(provider.acquireLock('held'));
  const waiting = provider.acquireLock('held', { owner: 'second' });

  connection.host(hosted('a'));
  await pace.advance(1_000);
  const whileHosting = await settle(provider.status());
  const servedBy = connection.gateway.view?.nodeId;
  // Only the node in the process can serve it now.
  for (const node of ['b', 'c']) cluster.cut('worker', node);
  const another = await settle(provider.acquireLock('another'));
  cluster.heal();
  connection.connect({ endpoints: others });
  await settle(new Promise<void>((resolve) => cluster.stop('a', 1_000, resolve)));
  await pace.advance(10_000);

  expect([whileHosting.nodeId, servedBy]).toEqual(['a', 'a']);
  expect(roles).toEqual(['host', 'client']);
  expect([held.isHeld, another.isHeld]).toEqual([true, true]);
  expect(await settle(held.verify())).toBe(true);
  await settle(held.release());
  expect((await settle(waiting)).fencingToken).toBeGreaterThan(another.fencingToken);
});

it('a process whose list names one node waits for that node, although others could serve it', async () => {
  const { cluster, connection, provider, settle } = setUp();
  connection.connect({ endpoints: ['a:7400'], isFixed: true });
  const held = await settle(provider.acquireLock('held'));
  cluster.kill('a');
  const acquired = provider.acquireLock('another').then((handle) => handle.isHeld);
  await pace.advance(2_000);
  const early = await Promise.race([acquired, Promise.resolve('waits')]);

  cluster.start('a');

  expect(early).toBe('waits');
  expect(await settle(acquired)).toBe(true);
  expect(held.isHeld).toBe(true);
});

it('a process whose own node fails loses its locks with the reason, unless it continues as a client', async () => {
  const { connection, inbox, provider, settle, hosted } = setUp();
  connection.host(hosted('a'));
  const held = await settle(provider.acquireLock('held'));

  inbox.failed({ code: 'BACKEND', text: 'the disk failed' });

  expect(await provider.whenFailed()).toMatchObject({ code: 'BACKEND', message: 'the disk failed' });
  expect(held.isHeld).toBe(false);
  for (const call of [
    () => provider.acquireLock('held'),
    () => provider.status(),
    () => provider.list(),
    () => provider.replace('b'),
  ]) {
    await expect(call()).rejects.toMatchObject({ code: 'BACKEND', message: 'the disk failed' });
  }
});

it('a process that its own node has long refused connects as soon as the node is reported ready', async () => {
  const { connection, hosted } = setUp();
  const { service, ...rest } = hosted('a');
  let refusals = 0;
  const accept: typeof service.accept = (hello, channel) => {
    if (refusals === 6) return service.accept(hello, channel);
    refusals += 1;
    return { code: 'NOT_READY', text: 'still blank' };
  };
  const node = { ...rest, service: { accept } };
  connection.host(node);
  await pace.until(() => refusals === 6, 10_000);

  connection.host(node);
  await pace.advance(10);

  expect(connection.gateway.isConnected).toBe(true);
});

it('a role listener must be a function, and the event must exist', () => {
  const { provider } = setUp();
  expect(() => provider.on('role', undefined as never)).toThrow(TypeError);
  expect(() => provider.on('leader' as never, () => undefined)).toThrow('role, failed, not "leader"');
});
