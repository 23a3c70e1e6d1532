import { createServer, type Socket } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { Holdfast, type HoldfastNode } from '../../../src/index.ts';
import { InProcessCluster } from '../../support/in-process-cluster.ts';
import { freePorts } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';

let cluster: InProcessCluster;

beforeAll(async () => {
  cluster = await InProcessCluster.start();
});

afterEach(() => cluster.revive());

afterAll(() => cluster.stop());

const addressOf = (node: HoldfastNode): string => {
  const { nodeId, members } = node.status();
  return members.find(({ id }) => id === nodeId)?.address ?? '';
};

describe('a remote client', () => {
  it('keeps its lock and its place in a queue when the node that serves it goes away', async () => {
    const client = await cluster.connect();
    const held = await client.acquireLock('kept');
    const taken = await cluster.follower.acquireLock('taken');
    const waiting = client.acquireLock('taken');
    await expect.poll(async () => (await client.inspect('taken')).waiting).toBe(1);
    const { nodeId } = await client.status();
    const server = cluster.nodes.find((node) => node.status().nodeId === nodeId);
    if (server === undefined) throw new Error('nobody serves the client');
    const isHolder = taken.isHeld && server.status().nodeId === cluster.follower.status().nodeId;

    await cluster.close(server);
    if (!isHolder) await taken.release();
    const granted = await waiting;

    expect(granted.isHeld).toBe(true);
    expect(held.isHeld).toBe(true);
    expect(held.signal.aborted).toBe(false);
    expect((await client.inspect('kept')).holders.map(({ token }) => token)).toEqual([held.fencingToken]);
    expect((await client.status()).nodeId).not.toBe(nodeId);
    await Promise.all([held.release(), granted.release()]);
  });

  it('gets the contention on its holds reported again by the next node', async () => {
    const client = await cluster.connect();
    const held = await client.acquireLock('wanted');
    let eventCount = 0;
    held.on('contended', () => {
      eventCount += 1;
    });
    const { nodeId } = await client.status();
    const server = cluster.nodes.find((node) => node.status().nodeId === nodeId);
    const staying = cluster.nodes.find((node) => node !== server);
    if (server === undefined || staying === undefined) throw new Error('nobody serves the client');
    const waiting = staying.acquireLock('wanted');
    await expect.poll(() => eventCount).toBe(1);

    await cluster.close(server);
    await expect.poll(() => eventCount).toBeGreaterThanOrEqual(2);

    expect(held.isHeld).toBe(true);
    await held.release();
    await (await waiting).release();
  });

  it('is served by the leader once it is busy, whichever node it contacted first', async () => {
    const client = await cluster.connect({ endpoints: [addressOf(cluster.follower)] });

    await Promise.all(Array.from({ length: 20 }, (_, at) => client.acquireLock(`busy/${at}`)));

    await expect.poll(async () => (await client.status()).role).toBe('leader');
  });

  it('lists the endpoints that it tried when it reaches no node', async () => {
    const [port] = await freePorts(1);

    const connecting = Holdfast.connect({ endpoints: [`127.0.0.1:${port}`], readyTimeout: 300 });

    await expect(connecting).rejects.toMatchObject({ code: 'CONNECTION', message: expect.stringContaining(`${port}`) });
  });

  it('gives up on a server that accepts the connection but never answers', async () => {
    const sockets = new Set<Socket>();
    const silentServer = createServer((socket) => void sockets.add(socket.on('error', () => undefined)));
    const [port] = await freePorts(1);
    await new Promise<void>((resolve) => silentServer.listen({ host: '127.0.0.1', port }, resolve));

    const connecting = Holdfast.connect({ endpoints: [`127.0.0.1:${port}`], readyTimeout: 400 });

    await expect(connecting).rejects.toMatchObject({ code: 'CONNECTION' });
    for (const socket of sockets) socket.destroy();
    await new Promise((resolve) => silentServer.close(resolve));
  });

  it('is refused by a cluster other than the one it expects', async () => {
    const connecting = Holdfast.connect({ endpoints: cluster.endpoints, clusterId: 'another', readyTimeout: 400 });

    await expect(connecting).rejects.toMatchObject({ code: 'WRONG_CLUSTER' });
  });
});

describe('a node that closes', () => {
  it('ends its handles synchronously and passes its locks on without waiting for the TTL', async () => {
    const leaving = cluster.leader;
    const staying = cluster.follower;
    const held = await leaving.acquireLock('x');
    const { signal } = held;
    const waiting = staying.acquireLock('x', { timeout: 10_000 });
    await expect.poll(async () => (await staying.inspect('x')).waiting).toBe(1);

    const before = performance.now();
    const closing = cluster.close(leaving);
    const atOnce = [held.isHeld, signal.aborted, signal.reason];
    const next = await waiting;
    const waitedMs = performance.now() - before;
    await closing;

    expect(atOnce).toEqual([false, true, expect.objectContaining({ code: 'LOCK_LOST', reason: 'closed' })]);
    expect(waitedMs).toBeLessThan(quick.sessionTtl);
    await expect(held.release()).rejects.toMatchObject({ code: 'LOCK_LOST' });
    await expect(held.release()).resolves.toBeUndefined();
    await next.release();
  });

  it('refuses everything afterwards, and closing again changes nothing', async () => {
    const node = cluster.follower;
    const lock = node.createLock('x');
    await cluster.close(node);

    await expect(lock.acquire()).rejects.toMatchObject({ code: 'SHUTTING_DOWN', outcome: 'not-applied' });
    await expect(lock.tryAcquire()).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    await expect(node.inspect('x')).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    await expect(node.close()).resolves.toBeUndefined();
  });

  it('can close together with all other nodes, and all of them restart from their data', async () => {
    const first = await cluster.leader.acquireLock('x');
    const before = performance.now();

    const ids = await Promise.all(cluster.nodes.map((node) => cluster.close(node)));
    const closedMs = performance.now() - before;
    await Promise.all(ids.map((id) => cluster.open(id)));
    const second = await cluster.leader.acquireLock('x', { timeout: 10_000 });

    expect(closedMs).toBeLessThan(2 * quick.closeTimeout);
    expect(second.fencingToken).toBeGreaterThan(first.fencingToken);
    await second.release();
  });
});

describe('without a quorum', () => {
  it('acquire ends at its deadline with an unknown outcome, the hold is lost by the clock, and close still ends', async () => {
    const ids = await Promise.all(cluster.nodes.map((node) => cluster.close(node)));
    await Promise.all(ids.map((id) => cluster.open(id, { sessionTtl: 4_000 })));
    const last = cluster.leader;
    const held = await last.acquireLock('x');
    const { signal } = held;
    const gone = cluster.nodes.filter((node) => node !== last);
    await Promise.all(gone.map((node) => cluster.close(node)));

    const before = performance.now();
    const error = await last.acquireLock('y', { timeout: 300 }).catch((reason: unknown) => reason);
    const waitedMs = performance.now() - before;
    await expect.poll(() => signal.aborted).toBe(true);

    expect(error).toMatchObject({ code: 'TIMEOUT', outcome: 'unknown' });
    expect(waitedMs).toBeGreaterThanOrEqual(300);
    expect(held.isHeld).toBe(false);
    expect(signal.reason).toMatchObject({ reason: 'deadline' });
    await expect(last.inspect('x')).rejects.toMatchObject({ code: 'CONNECTION' });
    await expect(last.inspect('x', { consistency: 'local' })).resolves.toMatchObject({ name: 'x' });
    await cluster.close(last);
  });

  it('open fails with NOT_READY, names the missing members, and leaves nothing open', async () => {
    const [one, two, three] = cluster.nodes;
    if (one === undefined || two === undefined || three === undefined) throw new Error('three nodes were started');
    const id = await cluster.close(one);
    await Promise.all([cluster.close(two), cluster.close(three)]);

    const opening = cluster.open(id, { readyTimeout: 500 });

    await expect(opening).rejects.toMatchObject({
      code: 'NOT_READY',
      message: expect.stringMatching(/: [abc] \(.*; [abc] \(/),
    });
    await expect(cluster.open(id, { readyTimeout: 300 })).rejects.toMatchObject({ code: 'NOT_READY' });
  });
});
