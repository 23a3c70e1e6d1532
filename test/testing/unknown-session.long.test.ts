import { describe, expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { checkTestClusterOptions } from '../../src/testing/test-cluster-options.ts';
import { ClusterProbe } from '../combinations/cluster-probe.ts';
import { ResettingProxy } from '../sim/world/resetting-proxy.ts';
import { Threads } from '../sim/world/threads.ts';
import { codeOf } from './start.ts';

const sessionTtl = 60_000;

describe.each([false, true])('a release and a close in a session that is gone (thread: %s)', (hasThread) => {
  const holding = async (kind: string) => {
    const threads = new Threads({ seed: 1, sessionTtl, ...(hasThread && { maxEventLoopBlock: sessionTtl }) });
    const probe = new ClusterProbe(threads);
    let proxy: ResettingProxy | undefined;
    const cluster = await TestCluster.start({
      ...checkTestClusterOptions({ sessionTtl, networkDelay: 10 }),
      wrappers: probe,
      prepare: (simulation) => {
        proxy = new ResettingProxy(simulation);
        simulation.observerOf = () => ({ ...probe.observer });
        for (const id of 'abc') simulation.limitsOf.set(id, { checkpointEntries: 10, keptEntries: 0 });
      },
    });
    onTestFinished(() => cluster.close());
    const clients = ['app', 'web', 'worker'];
    const providers = new Map(clients.map((name) => [name, cluster.client(name)]));
    const hosts = kind === 'client' ? clients : cluster.nodeIds.filter((id) => id !== cluster.leader);
    // Only most hosts get a thread.
    const host = hosts.find((name) => threads.byHost.has(name) === hasThread) ?? expect.unreachable();
    const locks = providers.get(host) ?? cluster.node(host);
    const other = cluster.node(cluster.leader ?? '');
    const handle = await cluster.settle(locks.acquireLock('job'));
    const session = (await cluster.settle(other.inspect('job'))).holders[0]?.session ?? 0;
    return { cluster, probe, proxy, host, locks, other, handle, session };
  };

  /** The holder is cut off, loses its session, and can connect again. A node then needs a snapshot. */
  const returning = async (kind: string) => {
    const holder = await holding(kind);
    const { cluster, proxy, host, other, session } = holder;
    if (kind === 'client') proxy?.reset(host);
    else cluster.isolate(host);
    await cluster.advance(5_000);
    await cluster.settle(other.closeSession(session, { actor: 'operator', reason: 'stuck' }));
    for (let turn = 0; turn < 20; turn += 1) await cluster.settle(other.createLock('job').use(() => undefined));
    await cluster.advance(2_000);
    proxy?.heal();
    cluster.heal();
    return holder;
  };

  it.each(['client', 'node'])('report a loss if an operator had closed the session of a %s', async (kind) => {
    // An identical run shows when the news arrives.
    const trial = await returning(kind);
    const healedAt = trial.cluster.now;
    await trial.cluster.until(() => trial.handle.signal.aborted);
    const { cluster, locks, handle } = await returning(kind);
    await cluster.advance(Math.max(0, trial.cluster.now - healedAt - 200));
    expect(handle.isHeld).toBe(true);

    const released = handle.release().catch((error: unknown) => error);
    await cluster.settle(locks.close());

    expect(await released).toMatchObject({ code: 'LOCK_LOST', reason: 'session' });
  });

  it('report no loss if only their answers were lost', async () => {
    const { cluster, probe, proxy, host, locks, handle, session } = await holding('client');
    const released = codeOf(handle.release());
    const closed = locks.close();
    while (probe.views?.session(session) !== undefined) await cluster.advance(1);
    proxy?.reset(host);
    proxy?.heal();

    await cluster.settle(closed);

    expect([await released, probe.toldEnds.get(handle.fencingToken)]).toEqual(['TIMEOUT', 'closed']);
  });
});
