import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { HoldfastProvider } from '../../../src/index.ts';
import { closeTimeoutMs } from '../../../src/testing/test-hosts.ts';
import type { Packet, Value } from '../../../src/transport/index.ts';
import { ProviderWorld } from '../../sim/world/provider-world.ts';

const ttl = 30_000;
const slot = new Date(2030, 0);
const places = ['the leader', 'a follower', 'a client'] as const;

async function setUp(place: (typeof places)[number], nodeIds = ['a', 'b', 'c']) {
  const world = new ProviderWorld(nodeIds, { seed: 1, ttlMs: 10_000 });
  onTestFinished(() => world.close());
  await world.found();
  const leader = world.leader() ?? '';
  const nodeId = place === 'a follower' ? (nodeIds.find((id) => id !== leader) ?? '') : leader;
  const provider = place === 'a client' ? world.startClient('client').provider : world.hosts.node(nodeId);
  const runtime = world.cluster.runtime(nodeId);
  const open = runtime.open.bind(runtime);
  /** While there is a list, the answers for the node's own process go there. */
  const answers: { withheld?: (() => void)[] } = {};
  runtime.open = (request, listener, done) => {
    const answered: typeof listener.answered = (...args) =>
      answers.withheld ? void answers.withheld.push(() => listener.answered(...args)) : listener.answered(...args);
    open(request, { ...listener, answered }, done);
  };
  await world.settle(provider.createLock('first').use(() => undefined));
  await world.advance(1_000);
  const lastIndex = () => world.cluster.runtime(leader).status().appliedIndex;
  const entriesOf = async (call: () => Promise<unknown>) => {
    const before = lastIndex();
    await world.settle(call());
    await world.advance(100);
    return lastIndex() - before;
  };
  return { world, provider, nodeId, answers, entriesOf };
}

const calls: Record<string, (provider: HoldfastProvider) => Promise<unknown>> = {
  'a lease and its release': async (provider) => {
    const lease = provider.createLease('k', 'id');
    await lease.tryAcquire({ ttl });
    expect(await lease.release()).toBe(true);
  },
  'a scheduled job': (provider) => provider.oncePerTick('k', slot, () => 1, { at: 'end' }),
  'a single flight': (provider) => provider.singleFlight('k', () => 1),
};

describe.each(places)('at %s', (place) => {
  it.each(Object.entries(calls))('%s takes two log entries', async (_title, call) => {
    const { provider, entriesOf } = await setUp(place);

    expect(await entriesOf(() => call(provider))).toBe(2);
  });
});

describe('the release of a lease', () => {
  it('ends a lease that another object has extended, or acquired anew', async () => {
    const { world, provider } = await setUp('a client');
    const [own, other] = [provider.createLease('k', 'id'), provider.createLease('k', 'id')];

    await world.settle(own.tryAcquire({ ttl }).then(() => other.extend({ ttl })));
    expect(await world.settle(own.release())).toBe(true);
    expect(await world.settle(own.tryAcquire({ ttl }).then(() => other.release()))).toBe(true);
    expect(await world.settle(other.tryAcquire({ ttl }))).not.toBeNull();

    expect(await world.settle(own.release())).toBe(true);
    expect((await world.settle(provider.inspect('k'))).holders).toEqual([]);
  });

  it('takes one entry after an extension, and when it is repeated', async () => {
    const { world, provider, entriesOf } = await setUp('a client');
    const lease = provider.createLease('k', 'id');
    await world.settle(lease.tryAcquire({ ttl }).then(() => lease.extend({ ttl })));

    expect([await entriesOf(() => lease.release()), await entriesOf(() => lease.release())]).toEqual([1, 1]);
  });

  it('only asks for the token in another cluster than that of its term', async () => {
    const { world, provider } = await setUp('a client', ['a']);
    const lease = provider.createLease('k', 'id');
    await world.settle(lease.tryAcquire({ ttl }).then(() => lease.extend({ ttl })));
    const lines = await world.settle(Readable.from(world.hosts.node('a').backup()).toArray());
    world.kill('a');
    await world.advance(15_000);
    const released = lease.release({ timeout: 55_000 });

    world.cluster.disks.get('a')?.wipe();
    world.cluster.isSealed = true;
    await world.found();
    const runtime = world.cluster.runtime('a');
    const submit = runtime.submit.bind(runtime);
    const sent: object[] = [];
    runtime.submit = (request, sender) => {
      sent.push(request);
      submit(request, sender);
    };
    await world.settle(world.hosts.node('a').restore(lines, { wait: false }));

    expect(await world.settle(released)).toBe(true);
    expect(sent).toMatchObject([{ kind: 'extend-lease' }, { kind: 'release-lease', extensions: 0 }]);
  });
});

const isCommands = (packet: Packet | undefined): packet is Packet & { kind: 'forward'; body: Value[] } =>
  packet?.kind === 'forward' && Array.isArray(packet.body) && packet.body[0] === 'commands';

describe.each(['carries releases', 'ignores carried releases'])('under a leader that %s', (kind) => {
  async function holding() {
    const { world, provider } = await setUp('a follower');
    if (kind === 'ignores carried releases')
      world.cluster.inTransit = (packet) =>
        isCommands(packet) ? { ...packet, body: packet.body.slice(0, 3) } : packet;
    const guard = await world.settle(provider.acquireLock('k'));
    const fillDisks = (bytesFree: number | undefined, ids = world.nodeIds) => {
      for (const id of ids) Object.assign(world.cluster.disks.get(id) ?? {}, { bytesFree });
    };
    return { world, provider, guard, fillDisks, write: () => provider.createRegister('r').set('1', { guard }) };
  }

  it('a release does not pass a write that is lost on its way', async () => {
    const { world, guard, write } = await holding();
    const { arrivals } = world.cluster;
    world.cluster.arrivals = (from, to, packet) => (isCommands(packet) ? [] : arrivals(from, to, packet));
    const written = write();
    await world.advance(20);
    world.cluster.arrivals = arrivals;

    await world.settle(guard.release());

    expect(await world.settle(written)).toEqual({ version: 1 });
  });

  it('a release does not pass a write that the leader puts off', async () => {
    const { world, guard, write, fillDisks } = await holding();
    const calls = Promise.all([write(), guard.release()]);
    fillDisks(1);
    await world.advance(2_000);
    fillDisks(undefined);

    expect(await world.settle(calls)).toEqual([{ version: 1 }, undefined]);
  });

  it('a write that is put off for good keeps its lock for one session TTL at most', async () => {
    const { world, provider, guard, write, fillDisks } = await holding();
    const calls = Promise.allSettled([write(), guard.release()]);
    fillDisks(1);

    await world.advance(10_100);

    expect((await calls)[0]).toMatchObject({ reason: { code: 'TIMEOUT', outcome: 'unknown' } });
    expect((await world.settle(provider.inspect('k'))).holders).toEqual([]);
  });
});

it('a single flight whose process is cut off before its result is confirmed rejects with the loss', async () => {
  const { world, provider } = await setUp('a client');

  const flight = provider.singleFlight('k', () => world.cluster.isolate('client'));

  await expect(world.settle(flight)).rejects.toMatchObject({ code: 'LOCK_LOST', outcome: 'unknown' });
});

it('a caller that joins a single flight while its result is delayed shares it', async () => {
  const { world, provider } = await setUp('a follower');
  const { arrivals } = world.cluster;
  const first = provider.singleFlight('k', () => {
    world.cluster.arrivals = (from, to, packet) => (isCommands(packet) ? [] : arrivals(from, to, packet));
    return 'first';
  });
  await world.advance(100);

  const second = provider.singleFlight('k', () => 'second');
  await world.advance(100);
  world.cluster.arrivals = arrivals;

  expect(await world.settle(first)).toEqual({ ran: true, value: 'first' });
  expect(await world.settle(second)).toEqual({ ran: false, value: 'first' });
});

it('a close gives the record of a finished job all its time, although that has not left the process', async () => {
  const { world, provider, nodeId } = await setUp('a follower');
  const work = Promise.withResolvers<void>();
  const job = provider.oncePerTick('k', slot, () => work.promise, { at: 'end' });
  await world.advance(200);
  world.cluster.isolate(nodeId);
  await world.advance(3_500);
  work.resolve();
  await world.advance(10);

  const closed = provider.close();
  await world.advance(0.7 * closeTimeoutMs);
  world.cluster.heal();

  expect(await world.settle(job)).toEqual({ ran: true, value: undefined });
  await world.settle(closed);
});

it('a caller that joins a single flight after its release gets no result, although its process knows of neither', async () => {
  const { world, provider, answers } = await setUp('a follower');
  const withheld: (() => void)[] = [];
  const first = provider.singleFlight('k', () => {
    answers.withheld = withheld;
    return 'first';
  });
  await world.advance(100);

  const second = provider.singleFlight('k', () => 'second');
  await world.advance(100);
  delete answers.withheld;
  for (const deliver of withheld) deliver();

  expect(await world.settle(first)).toEqual({ ran: true, value: 'first' });
  expect(await world.settle(second)).toEqual({ ran: true, value: 'second' });
});
