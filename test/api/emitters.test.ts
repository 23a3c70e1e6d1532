import { on, once } from 'node:events';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LockHandle } from '../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

const by = { actor: 'a test', reason: 'to see' };

describe('a handle, as a Node.js event emitter', () => {
  it('can be awaited with events.once, which leaves no listener behind', async () => {
    const handle = await cluster.node('a').acquireLock('once');
    // The compiler checks here that the types of Node accept a handle.
    const lost = once(handle, 'lost');
    await cluster.node('b').forceRelease('once', by);

    expect(await lost).toEqual([expect.objectContaining({ code: 'LOCK_LOST', reason: 'forced' })]);
    expect(handle.eventNames()).toEqual([]);
  });

  it('can be iterated with events.on', async () => {
    const handle = await cluster.node('a').acquireLock('on');
    const stop = new AbortController();
    const requests = on(handle, 'revokeRequested', { signal: stop.signal });
    await cluster.node('b').requestRevoke('on', by);

    expect((await requests.next()).value).toEqual([by]);
    stop.abort();
    await handle.release();
  });

  it('calls a once listener one time, and never a removed listener', async () => {
    const handle = await cluster.node('a').acquireLock('listeners');
    const called: string[] = [];
    const removed = (): void => void called.push('removed');
    const chained: LockHandle = handle
      .on('jeopardy', () => called.push('second'))
      .once('jeopardy', () => called.push('once'))
      .prependListener('jeopardy', () => called.push('first'))
      .addListener('jeopardy', removed)
      .removeListener('jeopardy', removed);

    expect([chained.emit('jeopardy', 5), handle.emit('jeopardy', 5), handle.emit('recovered', 5)]).toEqual([
      true,
      true,
      false,
    ]);
    expect(called).toEqual(['first', 'second', 'once', 'first', 'second']);
    expect(handle.removeAllListeners().listenerCount('jeopardy')).toBe(0);
    await handle.release();
  });

  it('starts to watch the queue when events.once waits for contention', async () => {
    const handle = await cluster.node('a').acquireLock('wanted');
    const contended = once(handle, 'contended');
    const next = cluster.node('b').acquireLock('wanted');

    expect(await contended).toEqual([]);
    await handle.release();
    await (await next).release();
  });
});

describe('a client', () => {
  it('emits events when it loses its node and when another node serves it, and names that node', async () => {
    const client = cluster.client();
    await once(client, 'connected');
    const { nodeId: former } = await client.status();
    const seen: unknown[] = [];
    client.on('disconnected', ({ name }) => seen.push(name));
    client.on('connected', ({ nodeId }) => seen.push(nodeId));
    const changed = once(client, 'nodeChanged');

    cluster.kill(former);
    const [node, last] = await changed;

    expect(last).toMatchObject({ nodeId: former });
    expect(node.nodeId).not.toBe(former);
    expect(seen).toEqual([expect.any(String), node.nodeId]);
    await client.close();
    await cluster.restart(former);
  });

  it('refuses the event names of other libraries, and lists its own', () => {
    const ready: string = 'ready';
    const listen = (): unknown => Reflect.apply(cluster.client().on, cluster.client(), [ready, () => undefined]);

    expect(listen).toThrow('a node or client emits connected, disconnected, nodeChanged, role, failed, not "ready"');
  });
});
