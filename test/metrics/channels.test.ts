import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel';
import { afterEach, describe, expect, it } from 'vitest';
import type { AcquireMessage, LostMessage, RoleMessage, UseMessage } from '../../src/metrics/channels.ts';
import { closeAll, start } from './clusters.ts';

afterEach(closeAll);

const ends: (() => void)[] = [];
afterEach(() => {
  for (const end of ends.splice(0)) end();
});

/** All messages of a channel during the test. */
function messagesOf<M>(name: string): readonly M[] {
  const messages: M[] = [];
  const listener = (message: unknown): void => void messages.push(message as M);
  subscribe(name, listener);
  ends.push(() => void unsubscribe(name, listener));
  return messages;
}

const ignored = (promise: Promise<unknown>): void => void promise.catch(() => undefined);

describe('holdfast:acquire', () => {
  it('publishes the start and end of every acquire, with its provider and result', async () => {
    const cluster = await start();
    const [a, b] = [cluster.node('a'), cluster.node('b')];
    const started = messagesOf<AcquireMessage>('tracing:holdfast:acquire:start');
    const ended = messagesOf<AcquireMessage>('tracing:holdfast:acquire:asyncEnd');

    const handle = await a.acquireLock('x');
    const waiting = b.acquireAll([{ lock: 'x' }, { lock: 'y', mode: 'read' }], { timeout: 50 });
    ignored(waiting);
    expect(started.map(({ names, kind }) => [names, kind])).toEqual([
      [['x'], 'exclusive'],
      [['x', 'y'], 'several'],
    ]);
    expect(ended).toEqual([started[0]]);
    await cluster.advance(60);

    await expect(waiting).rejects.toMatchObject({ code: 'TIMEOUT' });
    expect(ended).toEqual(started);
    expect(started.map(({ provider }) => provider === a || provider === b)).toEqual([true, true]);
    expect(started[0]).toMatchObject({ result: handle, queuedAt: undefined });
    expect(started[1]).toMatchObject({ error: { code: 'TIMEOUT' }, queuedAt: expect.any(Number) });
  });

  it('keeps the onQueued listener of the caller', async () => {
    const cluster = await start();
    messagesOf('tracing:holdfast:acquire:start');
    await cluster.node('a').acquireLock('x');
    const places: number[] = [];

    ignored(cluster.node('b').acquireLock('x', { onQueued: ({ position }) => places.push(position) }));
    await cluster.until(() => places.length > 0);

    expect(places).toEqual([1]);
  });
});

describe('holdfast:use', () => {
  it('publishes the start and end of the function, and lets a subscriber run it in its own context', async () => {
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');
    const order: string[] = [];
    const channel = tracingChannel<UseMessage>('holdfast:use');
    const begin = (message: unknown): void => {
      const use = message as UseMessage;
      use.run = (fn) => {
        order.push(`enter ${use.names.join()} with ${use.tokens.length} tokens`);
        return fn();
      };
    };
    channel.start.subscribe(begin);
    ends.push(() => void channel.start.unsubscribe(begin));
    const ended = messagesOf<UseMessage>('tracing:holdfast:use:asyncEnd');

    const result = await node.useAll([{ lock: 'x' }, { lock: 'y' }], () => {
      order.push('run');
      return 42;
    });
    const failing = node.createLock('z').use(() => {
      throw new Error('of the function');
    });

    await expect(failing).rejects.toThrow('of the function');
    expect(result).toBe(42);
    expect(order).toEqual(['enter x,y with 2 tokens', 'run', 'enter z with 1 tokens']);
    expect(ended).toMatchObject([{ result: 42 }, { error: { message: 'of the function' } }]);
    expect(ended.every(({ provider }) => provider === node)).toBe(true);
    expect((await node.list()).locks).toEqual([]);
  });
});

it('holdfast:lost publishes each loss once, after all locks lost together are marked as lost', async () => {
  const cluster = await start();
  const node = cluster.node('a');
  const handles = [await node.acquireLock('x'), await node.acquireLock('y')];
  const held: boolean[] = [];
  const listener = (): void => void held.push(...handles.map(({ isHeld }) => isHeld));
  subscribe('holdfast:lost', listener);
  ends.push(() => void unsubscribe('holdfast:lost', listener));
  const lost = messagesOf<LostMessage>('holdfast:lost');

  const [first] = handles;
  if (first !== undefined) await cluster.lose(first);

  expect(held).toEqual([false, false, false, false]);
  expect(lost).toMatchObject(
    handles.map(({ name, fencingToken }) => ({ name, token: fencingToken, error: { reason: 'session' } })),
  );
  expect(lost.every(({ provider }) => provider === node)).toBe(true);
});

it('holdfast:role publishes the leader, and that a node has stopped', async () => {
  const roles = messagesOf<RoleMessage>('holdfast:role');
  const cluster = await start();
  const leader = cluster.leader ?? '';
  const [other = ''] = cluster.nodeIds.filter((id) => id !== leader);

  expect(roles).toContainEqual({ node: leader, role: 'leader', term: 1, leader });
  expect(roles).toContainEqual({ node: other, role: 'follower', term: 1, leader });
  await cluster.settle(cluster.node(other).close());
  expect(roles.filter(({ node }) => node === other).at(-1)).toMatchObject({ role: 'stopped', leader: undefined });
});
