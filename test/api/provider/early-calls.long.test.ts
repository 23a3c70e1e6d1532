import { describe, expect, it } from 'vitest';
import { HoldfastClient } from '../../../src/api/provider/index.ts';
import { HoldfastNode } from '../../../src/holdfast.ts';
import { HostInbox } from '../../../src/host/contract/index.ts';
import { ClientHost } from '../../../src/host/remote/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { SimulatedHost } from '../../../src/testing/simulated-host.ts';
import { VirtualTimeControl } from '../../../src/testing/stepped-time.ts';

/** A copy, because `silentLogger` itself lets the library emit process warnings. */
const logger = { ...silentLogger };
const settings = { sessionTtl: 3_000, closeTimeout: 1_000, logger };

/** Three nodes in virtual time, whose providers exist from the start of their processes on. */
class EarlyCluster implements Disposable {
  readonly time = new VirtualTimeControl();
  readonly nodes = new SimulatedCluster(['a', 'b', 'c'], { time: this.time.time });

  start(nodeId: string): HoldfastNode {
    const inbox = new HostInbox();
    return new HoldfastNode({ host: new SimulatedHost(this.nodes, nodeId, inbox), inbox, label: nodeId, settings });
  }

  /** Starts the nodes beside a. */
  startOthers(): void {
    for (const nodeId of ['b', 'c']) this.nodes.start(nodeId);
  }

  connect(): HoldfastClient {
    const inbox = new HostInbox();
    const host = new ClientHost({
      ...this.nodes.connect('client', 1, { served: inbox.served }),
      random: this.nodes.random,
    });
    return new HoldfastClient({ host, inbox, label: 'client', settings });
  }

  async settle<T>(call: Promise<T>): Promise<T> {
    let isOver = false;
    const end = (): void => {
      isOver = true;
    };
    call.then(end, end);
    expect(await this.time.until(() => isOver, 60_000)).toBe(true);
    return call;
  }

  /** Leaves only a running, in a new process and on a disk that has seen the lock `past`. */
  async restartAlone(): Promise<HoldfastNode> {
    const former = await this.blankAlone();
    this.startOthers();
    await this.settle(former.createLock('past').use(() => undefined));
    for (const nodeId of ['a', 'b', 'c']) this.nodes.kill(nodeId);
    const node = this.start('a');
    await this.time.advance(100);
    return node;
  }

  async blankAlone(): Promise<HoldfastNode> {
    const node = this.start('a');
    await this.time.advance(100);
    return node;
  }

  [Symbol.dispose](): void {
    this.time.close();
  }
}

describe.each(['blankAlone', 'restartAlone'] as const)('a node that has not seen a leader yet (%s)', (begin) => {
  it('grants a lock when the majority comes, also after more than a session TTL', async () => {
    using cluster = new EarlyCluster();
    const node = await cluster[begin]();
    const acquiring = node.acquireLock('x');
    await cluster.time.advance(4 * settings.sessionTtl);

    cluster.startOthers();
    const handle = await cluster.settle(acquiring);

    await cluster.time.advance(2 * settings.sessionTtl);
    expect(handle.isHeld).toBe(true);
  });

  it('says why a call with a time limit fails', async () => {
    using cluster = new EarlyCluster();
    const node = await cluster[begin]();

    for (const call of [() => node.acquireLock('x', { timeout: 50 }), () => node.list(), () => node.unseal()]) {
      await expect(cluster.settle<unknown>(call())).rejects.toThrow('knows no leader');
    }
  });

  it('reports no event of the past as a new one', async () => {
    using cluster = new EarlyCluster();
    const node = await cluster[begin]();
    const events = node.events({ prefix: 'p' });
    const first = events.next();

    cluster.startOthers();
    await cluster.settle(node.acquireLock('present'));

    expect((await cluster.settle(first)).value).toMatchObject({ kind: 'granted', name: 'present' });
    await events.return?.();
  });
});

describe('a sealed cluster', () => {
  it('is unsealed only after the wait, also if the call came before the cluster had formed', async () => {
    using cluster = new EarlyCluster();
    cluster.nodes.isSealed = true;
    const node = await cluster.blankAlone();
    const waits: number[] = [];
    const unsealing = node.unseal({ onWait: (ms) => waits.push(ms) });

    cluster.startOthers();
    await cluster.settle(unsealing);

    expect(waits).toEqual([10_000]);
  });

  it('is named as the reason of a timeout, at nodes and clients, until it is unsealed', async () => {
    using cluster = new EarlyCluster();
    cluster.nodes.isSealed = true;
    const node = cluster.start('a');
    cluster.startOthers();
    const client = cluster.connect();
    await cluster.time.advance(5_000);

    for (const provider of [node, client]) {
      await expect(cluster.settle(provider.acquireLock('x', { timeout: 50 }))).rejects.toThrow('is sealed');
      await expect(cluster.settle(provider.changeSemaphoreLimit('s', 2))).rejects.toThrow('is sealed');
    }
    await cluster.settle(node.unseal({ wait: false }));
    await cluster.settle(node.acquireLock('x'));
    cluster.nodes.linkMs = () => 200;
    await expect(cluster.settle(client.acquireLock('x', { timeout: 50 }))).rejects.not.toThrow('sealed');
  });
});

it('a call at a node with room names the full disk of the leader that holds it up', async () => {
  using cluster = new EarlyCluster();
  const { nodes, time } = cluster;
  const providers = new Map(['a', 'b', 'c'].map((id) => [id, cluster.start(id)]));
  await time.advance(5_000);
  const [leader, [roomy = '', other = '']] = [nodes.leader() ?? '', nodes.followers()];
  const acquire = (name: string) =>
    cluster.settle(Promise.resolve(providers.get(roomy)?.acquireLock(name, { timeout: 1_000 })));
  await acquire('before');
  // The only voter with room is about to stop, so it does not take over.
  nodes.retire(roomy);
  for (const id of [leader, other]) Object.assign(nodes.disks.get(id) ?? {}, { bytesFree: 1 });

  await expect(acquire('during')).rejects.toMatchObject({
    code: 'TIMEOUT',
    message: expect.stringContaining(`almost full, and no other node has taken over: free space on node ${leader}`),
  });
});
