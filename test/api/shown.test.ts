import { inspect } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

describe('console.log shows', () => {
  it('name, token and state of a handle', async () => {
    const node = cluster.node('a');
    const handle = await node.acquireLock('invoices');
    const token = handle.fencingToken;

    expect(inspect(handle)).toBe(`LockHandle { name: 'invoices', fencingToken: ${token}, state: 'held' }`);
    await handle.release();
    expect(inspect(handle)).toContain("state: 'released'");
    const lost = await node.acquireLock('invoices');
    await cluster.lose(lost);
    expect(inspect(lost)).toMatch(/state: 'lost \(\w+\)'/);
  });

  it('the additional fields of other kinds of handles', async () => {
    const node = cluster.node('b');
    const [writer, permits, leadership] = await Promise.all([
      node.acquireWriteLock('rates'),
      node.acquireSemaphore('connections', 4, { permits: 2 }),
      node.createElection('scheduler').campaign('10.0.0.7'),
    ]);
    const both = await node.acquireAll([{ lock: 'x' }, { lock: 'y' }]);

    expect(inspect(writer)).toMatch(/^ReaderWriterHandle \{ name: 'rates', .*mode: 'write' \}$/);
    expect(inspect(permits)).toMatch(/^SemaphoreHandle \{ name: 'connections', .*permits: 2 \}$/);
    expect(inspect(leadership)).toMatch(/^Leadership \{.*value: '10.0.0.7'\s\}$/s);
    expect(inspect(both)).toMatch(/^CompositeHandle \{\s+parts: \[\s+LockHandle \{.*'x'.*LockHandle \{.*'y'/s);
    expect(inspect({ job: { of: { handle: writer } } })).toContain('[ReaderWriterHandle]');
    await Promise.all([writer, permits, leadership, both].map((each) => each.release()));
  });

  it('locks, nodes and clients on one line, without their internals', async () => {
    const node = cluster.node('a');
    const client = cluster.client('worker');
    await client.status();
    const shown = [
      node.createLock('x'),
      node.createReaderWriterLock('x'),
      node.createSemaphore('x', 3),
      node.createRegister('x'),
      node.createElection('x'),
      node,
      client,
    ].map((each) => inspect(each));

    expect(shown).toEqual([
      "DistributedLock { name: 'x' }",
      "DistributedReaderWriterLock { name: 'x' }",
      "DistributedSemaphore { name: 'x', maxCount: 3 }",
      "DistributedRegister { name: 'x' }",
      "Election { name: 'x' }",
      expect.stringMatching(/^HoldfastNode \{ nodeId: 'a', role: '\w+', leader: '\w' \}$/),
      expect.stringMatching(/^HoldfastClient \{\s+label: 'worker',\s+state: 'connected',\s+nodeId: '\w',.*\}$/s),
    ]);
    await client.close();
    expect(inspect(client)).toBe("HoldfastClient { label: 'worker', state: 'closed' }");
  });
});
