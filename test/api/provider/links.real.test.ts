import { afterEach, describe, expect, it } from 'vitest';
import { Holdfast, type HoldfastClient, type HoldfastNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { TcpProxy } from '../../support/proxy.ts';
import { quick } from '../../support/quick.ts';

const closing: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

const setUp = async (): Promise<{ node: HoldfastNode; client: HoldfastClient; proxy: TcpProxy }> => {
  const directory = temporaryDirectory();
  closing.push(async () => directory.remove());
  const node = await Holdfast.open({ ...quick, dataDir: directory.path, listen: '127.0.0.1:0' });
  closing.push(() => node.close());
  const proxy = await TcpProxy.to(Number(node.status().members[0]?.address.split(':').at(-1)));
  closing.push(() => proxy.close());
  const client = await Holdfast.connect({ endpoints: [proxy.address], sessionTtl: 12_000, closeTimeout: 1_000 });
  closing.push(() => client.close());
  return { node, client, proxy };
};

describe('a client whose link', () => {
  it('is reset keeps its lock, its queue position and its queries', async () => {
    const { node, client, proxy } = await setUp();
    const held = await client.acquireLock('kept');
    const taken = await node.acquireLock('taken');
    const waiting = client.acquireLock('taken');
    await expect.poll(async () => (await node.inspect('taken')).waiting).toBe(1);

    proxy.reset();
    const view = await client.inspect('kept');
    await taken.release();
    const granted = await waiting;

    expect(view.holders.map(({ token }) => token)).toEqual([held.fencingToken]);
    expect(granted.fencingToken).toBeGreaterThan(taken.fencingToken);
    expect(held.isHeld).toBe(true);
    expect(held.signal.aborted).toBe(false);
  });

  it('goes silent detects that and reconnects before its lock is lost', async () => {
    const { client, proxy } = await setUp();
    const held = await client.acquireLock('kept');

    for (const connection of proxy.connections) connection.hold();
    const view = await client.inspect('kept');

    expect(view.holders.map(({ token }) => token)).toEqual([held.fencingToken]);
    expect(held.isHeld).toBe(true);
  });

  it('is reset in the middle of a release releases exactly once (S116)', async () => {
    const { node, client, proxy } = await setUp();
    const held = await client.acquireLock('x');

    const released = held.release();
    proxy.reset();
    await released;

    const next = await node.acquireLock('x', { timeout: 0 });
    expect(next.fencingToken).toBeGreaterThan(held.fencingToken);
  });
});
