import { expect, it, onTestFinished, vi } from 'vitest';
import type { HoldfastProvider } from '../../src/index.ts';
import { BackupPages } from '../../src/node/state/backup-pages.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { start } from '../testing/start.ts';

const roundTripMs = 20;

type Place = 'leader' | 'follower' | 'client of the leader' | 'client of a follower';

/** Disks and processors take no time here, so the duration of a call tells how many messages followed each other. */
async function roundTripsOf(cluster: TestCluster, call: () => Promise<unknown>): Promise<number> {
  await cluster.advance(5 * roundTripMs);
  const from = cluster.now;
  const endedAt = await cluster.settle(call().then(() => cluster.now));
  return Math.round((2 * (endedAt - from)) / roundTripMs) / 2;
}

/** Clients choose their node at random, so this starts new ones until one is at the right place. */
async function firstGrantAt(cluster: TestCluster, place: Place) {
  for (;;) {
    const follower = cluster.leader === 'a' ? 'b' : 'a';
    let provider: HoldfastProvider = cluster.node(place === 'leader' ? String(cluster.leader) : follower);
    const firstGrant = await roundTripsOf(cluster, () => {
      if (place.startsWith('client')) provider = cluster.client();
      return provider.acquireLock(`first ${cluster.now}`);
    });
    const { nodeId } = await cluster.settle(Promise.resolve(provider.status()));
    if ((nodeId === cluster.leader) === place.endsWith('leader')) return { provider, firstGrant };
  }
}

it.each([
  ['leader', { firstGrant: 2, acquire: 1, handOff: 1, verify: 1, keptResult: 1, job: 2, doneJob: 0 }],
  ['follower', { firstGrant: 2, acquire: 1, handOff: 1, verify: 1, keptResult: 1, job: 2, doneJob: 0 }],
  ['client of the leader', { firstGrant: 5, acquire: 2, handOff: 2, verify: 2, keptResult: 2, job: 6, doneJob: 1 }],
  ['client of a follower', { firstGrant: 5, acquire: 2, handOff: 2, verify: 2, keptResult: 2, job: 6, doneJob: 1 }],
] as const)('the calls of a %s take the documented round trips', async (place, expected) => {
  const cluster = await start({ networkDelay: roundTripMs / 2 });
  const { provider, firstGrant } = await firstGrantAt(cluster, place);
  const count = (call: () => Promise<unknown>) => roundTripsOf(cluster, call);
  const flight = () => provider.singleFlight('flight', () => 1, { keepFor: 60_000 });
  const job = (work: () => void) => provider.oncePerTick('job', Date.UTC(2030, 0), work, { at: 'start' });
  await cluster.settle(flight());
  const held = await cluster.settle(provider.acquireLock('held'));
  const next = provider.acquireLock('held');

  const counts = {
    firstGrant,
    acquire: await count(() => provider.acquireLock('free')),
    verify: await count(() => provider.verify(held)),
    handOff: await count(() => Promise.all([held.release(), next])),
    keptResult: await count(flight),
    job: await count(() => new Promise<void>((begun) => void job(() => begun()))),
    doneJob: await count(() => job(() => undefined)),
  };
  const burst = await count(() => Promise.all(Array.from({ length: 2_000 }, () => provider.verify(held))));

  expect(counts).toEqual(expected);
  expect(burst).toBeLessThanOrEqual(place.startsWith('client') ? 16 : 1);
});

it('each further page of a backup takes one round trip, because only the first waits for a quorum', async () => {
  const cluster = await start({ networkDelay: roundTripMs / 2 });
  const client = cluster.client();
  const guard = await cluster.settle(client.acquireLock('guard'));
  const write = (at: number) => client.createRegister(`${at}`).set('x'.repeat(4_000), { guard });
  await cluster.settle(Promise.all(Array.from({ length: 200 }, (_, at) => write(at))));
  const readAt: number[] = [];
  const { read } = BackupPages.prototype;
  const spy = vi.spyOn(BackupPages.prototype, 'read').mockImplementation(function (this: BackupPages, ...given) {
    readAt.push(cluster.now);
    return read.apply(this, given);
  });
  onTestFinished(() => spy.mockRestore());

  await cluster.settle(client.backup()[Symbol.asyncIterator]().next());

  const [first = 0] = readAt;
  expect(readAt.map((at) => Math.round((at - first) / roundTripMs))).toEqual([0, 1, 2, 3]);
});
