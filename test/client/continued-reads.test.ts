import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ClusterEvents } from '../../src/api/queries/index.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import { defaultPageLimits, type Query } from '../../src/gateway/index.ts';
import { ProviderWorld } from '../sim/world/provider-world.ts';

const pages = { ...defaultPageLimits, listRows: 2, sessions: 2, events: 2, backupBytes: 1 };

async function setUp(nodeIds: readonly string[] = ['a']) {
  const world = new ProviderWorld(nodeIds, { seed: 1, ttlMs: 10_000, limits: { pages } });
  onTestFinished(() => world.close());
  await world.found();
  const { provider: client, gateway } = world.startClient('client');
  await world.settle(client.status());
  const node = () => world.hosts.node('a');
  const hold = (...names: string[]) => world.settle(Promise.all(names.map((name) => node().acquireWriteLock(name))));

  /** The node loses its disk, and a backup is restored. The client follows, and finds a longer log. */
  const restore = async (): Promise<void> => {
    const lines: string[] = [];
    const read = async (): Promise<void> => {
      for await (const line of node().backup()) lines.push(line);
    };
    await world.settle(read());
    const { appliedIndex } = await world.settle(node().list());
    world.kill('a');
    world.cluster.disks.get('a')?.wipe();
    world.cluster.isSealed = true;
    await world.found();
    await world.settle(node().restore(lines, { wait: false }));
    while ((await world.settle(node().list())).appliedIndex <= appliedIndex) {
      await world.settle(
        node()
          .createLock('filler')
          .use(() => undefined),
      );
    }
    await world.until(() => gateway.clusterId === world.cluster.runtime('a').status().clusterId, 30_000);
  };

  /** Makes the call, and lets `meanwhile` run between its first answer of this kind and the query that follows. */
  const interrupted = async <T>(kind: Query['kind'], call: () => Promise<T>, meanwhile: () => Promise<unknown>) => {
    const query = gateway.query.bind(gateway);
    const resumptions: (() => void)[] = [];
    gateway.query = (asked, done, signal) => {
      if (asked.kind !== kind) return query(asked, done, signal);
      gateway.query = query;
      query(asked, (outcome) => resumptions.push(() => done(outcome)), signal);
    };
    const result = Promise.allSettled([call()]);
    await world.until(() => resumptions.length > 0, 10_000);
    await meanwhile();
    for (const resume of resumptions) resume();
    const [settled] = await world.settle(result);
    return settled;
  };
  return { world, client, gateway, node, hold, restore, interrupted };
}

const firstOf = (events: ClusterEvents): Promise<unknown> =>
  events.next().then(
    ({ value }) => value?.kind,
    ({ code }) => code,
  );

describe('in a restored cluster whose log has passed the position', () => {
  it('an event that was stored as JSON is refused as a position, by a client and by a node', async () => {
    const { world, client, node, hold, restore } = await setUp();
    const events = client.events({ prefix: 'x' });
    await world.advance(100);
    await hold('x');
    const after = JSON.parse(JSON.stringify((await world.settle(events.next())).value));
    await restore();
    await hold('x');

    const readers = [client, node()].map((provider) => provider.events({ prefix: 'x', after }));
    const bare = client.events({ prefix: 'x', after: { index: after.index, place: after.place } });

    const firsts = await world.settle(Promise.all([...readers, bare].map(firstOf)));
    expect(firsts).toEqual(['EVENTS_LOST', 'EVENTS_LOST', 'granted']);
  });

  it('a reader fails that was made after a list, has paused between two pages, or waits for an event', async () => {
    const { world, client, hold, restore } = await setUp();
    const { appliedIndex } = await world.settle(client.list());
    const [unread, paused] = [client.events({ after: appliedIndex }), client.events({ prefix: 'x' })];
    await world.advance(100);
    await hold('x');
    await world.settle(paused.next());
    const waiting = firstOf(client.events({ prefix: 'y' }));
    await world.advance(100);
    await restore();
    await hold('x');

    const firsts = await world.settle(Promise.all([firstOf(unread), firstOf(paused), waiting]));
    expect(firsts).toEqual(['EVENTS_LOST', 'EVENTS_LOST', 'EVENTS_LOST']);
  });

  it('an observer that has paused sees that its leader is gone', async () => {
    const { world, client, node, restore } = await setUp();
    await world.settle(node().acquireLock('x'));
    const leaders = client.createElection('x').observe();
    const before = await world.settle(leaders.next());
    await restore();

    const after = await world.settle(leaders.next());

    expect([before.value?.leader, after.value?.leader]).toEqual(['a', null]);
  });

  it('a list of sessions starts again', async () => {
    const { world, client, hold, restore, interrupted } = await setUp();
    await hold('x');
    await world.settle(world.startClient('former').provider.acquireLock('y'));
    const meanwhile = () => restore().then(() => hold('x'));

    const result = await interrupted('session-page', () => client.sessions(), meanwhile);

    expect(result).toMatchObject({ value: { sessions: [{ label: 'a' }] } });
  });

  it('a query of Web Locks starts again', async () => {
    const { client, hold, restore, interrupted } = await setUp();
    await hold('a', 'b', 'c');
    const meanwhile = () => restore().then(() => hold('a1', 'd'));

    const result = await interrupted('list', () => new WebLocks(client).query(), meanwhile);

    expect(result).toMatchObject({ value: { held: [{ name: 'a1' }, { name: 'd' }] } });
  });

  it('a backup fails', async () => {
    const { world, client, node, restore, interrupted } = await setUp();
    await world.settle(node().changeSemaphoreLimit('s', 2));

    const result = await interrupted('backup', () => client.backup().next(), restore);

    expect(result).toMatchObject({ reason: { code: 'CONNECTION', message: expect.stringContaining('restored') } });
  });
});

describe('a reader of events whose start is lost with its node', () => {
  it.each<readonly [string, (world: ProviderWorld, node: string) => void]>([
    ['only its answers are lost', (world, node) => world.cluster.cutOneWay(node, 'client')],
    ['it gets no messages', (world, node) => world.cluster.cutOneWay('client', node)],
    ['it is killed', (world, node) => world.kill(node)],
  ])('sees a later call of its client, and no earlier one, if %s', async (_, harm) => {
    const { world, client, gateway } = await setUp(['a', 'b', 'c']);
    await world.settle(client.createLock('x').use(() => undefined));
    await world.advance(5_000);
    harm(world, gateway.server?.nodeId ?? '');

    const events = client.events({ prefix: 'x' });
    const { fencingToken } = await world.settle(client.acquireLock('x'));

    expect((await world.settle(events.next())).value).toMatchObject({ kind: 'granted', token: fencingToken });
  });

  it.each([
    ['has expired', 30_000],
    ['was closed by another provider', 0],
  ])('fails if a session of its client %s meanwhile', async (_, awayMs) => {
    const { world, client, gateway, node } = await setUp(['a', 'b', 'c']);
    const handle = await world.settle(client.acquireLock('x'));
    const session = (await world.settle(node().inspect('x'))).holders[0]?.session ?? 0;
    for (const id of ['a', 'b', 'c']) world.cluster.cutOneWay('client', id);

    const events = client.events({ prefix: 'x' });
    void handle.release().catch(() => undefined);
    if (awayMs === 0) await world.settle(node().closeSession(session, { actor: 'operator', reason: 'stuck' }));
    await world.advance(awayMs);
    await world.until(() => !gateway.isConnected, 30_000);
    world.cluster.heal();
    await world.until(() => gateway.isConnected, 30_000);

    expect(await world.settle(firstOf(events))).toBe('EVENTS_LOST');
  });

  it('goes on if its client had lost the session before the reader began', async () => {
    const { world, client, gateway } = await setUp(['a', 'b', 'c']);
    await world.settle(client.acquireLock('x'));
    for (const id of ['a', 'b', 'c']) world.cluster.cutOneWay('client', id);
    await world.advance(30_000);

    const events = client.events({ prefix: 'y' });
    world.cluster.heal();
    await world.until(() => gateway.isConnected, 30_000);
    await world.settle(client.acquireLock('y'));

    expect(await world.settle(firstOf(events))).toBe('granted');
  });

  it('delays no call once it has ended', async () => {
    const { world, client, gateway, node } = await setUp(['a', 'b', 'c']);
    const handle = await world.settle(client.acquireLock('x'));
    world.cluster.cutOneWay(gateway.server?.nodeId ?? '', 'client');
    const events = client.events();
    void handle.release().catch(() => undefined);

    await events.return();
    await world.advance(100);

    expect((await world.settle(node().inspect('x'))).holders).toEqual([]);
  });

  it('sees the acquireAll of another process that a later release of its client completes', async () => {
    const { world, client, gateway, node } = await setUp(['a', 'b', 'c']);
    const other = await world.settle(client.acquireLock('y'));
    const both = node().acquireAll([{ lock: 'x' }, { lock: 'y' }]);
    await world.advance(5_000);
    world.cluster.cutOneWay(gateway.server?.nodeId ?? '', 'client');

    const events = client.events({ prefix: 'x' });
    await world.settle(other.release());
    // A reader that has missed the grant would begin with this release.
    await world.advance(100);
    await world.settle((await world.settle(both)).release());

    expect(await world.settle(firstOf(events))).toBe('granted');
  });
});

it('a read stays behind an earlier write that waits for the start of a reader', async () => {
  const { world, client } = await setUp();
  const guard = await world.settle(client.acquireLock('x'));
  const register = client.createRegister('cursor');
  const runtime = world.cluster.runtime('a');
  const [submit, query] = [vi.spyOn(runtime, 'submit'), vi.spyOn(runtime, 'query')];

  client.events();
  await world.settle(Promise.all([register.set('1', { guard }), register.get()]));

  const readAt = query.mock.invocationCallOrder[query.mock.calls.findIndex(([{ kind }]) => kind === 'register')];
  expect(submit.mock.invocationCallOrder[0]).toBeLessThan(readAt ?? 0);
});
