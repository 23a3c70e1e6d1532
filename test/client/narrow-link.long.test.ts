import { expect, it, onTestFinished, vi } from 'vitest';
import { BackupPages } from '../../src/node/state/backup-pages.ts';
import { collected } from '../backup/collected.ts';
import { codeOf } from '../testing/start.ts';
import { startSimulated } from '../testing/start-simulated.ts';
import { narrowLink } from './narrow-link.ts';

/** A client with a lock that receives this many kB in a second. The rest waits in the network, where its node does not see it. */
async function setUp(kBPerSecond = 250) {
  const { cluster, simulation } = await startSimulated({ nodes: 1, networkDelay: 10, sessionTtl: 4_000 });
  const link = narrowLink(simulation, kBPerSecond);
  const client = cluster.client();
  const held = await cluster.settle(client.acquireLock('mine'));
  await cluster.settle(client.createRegister('large').set('x'.repeat(4_000), { guard: held }));
  return { cluster, client, held, link };
}

it.each([0, 2_000])('large answers after %i small ones all arrive, and delay others by under 1 s', async (small) => {
  const { cluster, client, held, link } = await setUp();

  const reads = Array.from({ length: small + 400 }, (_, at) =>
    client.createRegister(at < small ? 'empty' : 'large').get(),
  );
  await cluster.settle(Promise.all(reads.map(codeOf)));

  expect(link.worstDelayMs).toBeLessThan(1_000);
  expect(held.isHeld).toBe(true);
  await expect(Promise.all(reads)).resolves.toHaveLength(small + 400);
});

it('reads that time out make no room for others while their answers are under way', async () => {
  const { cluster, client, link } = await setUp();
  const read = () => client.createRegister('large').get();

  await cluster.settle(Promise.all(Array.from({ length: 1_500 }, () => codeOf(read()))));
  await cluster.settle(read(), 1_000);

  expect(link.worstDelayMs).toBeLessThan(1_000);
});

it.each([
  { kBPerSecond: 250, readers: 5, withinMs: 30_000 },
  { kBPerSecond: 2_000, readers: 20, withinMs: 15_000 },
  // With 256 events in each round trip, this would take 640 ms.
  { kBPerSecond: 100_000, readers: 1, withinMs: 250 },
])('$readers readers of events catch up at $kBPerSecond kB/s, and delay others by under 1 s', async (given) => {
  const { cluster, client, held, link } = await setUp(given.kBPerSecond);
  const streams = Array.from({ length: given.readers }, () => client.events({ prefix: 'row/' }));
  await cluster.advance(100);
  const names = Array.from({ length: 8_192 }, (_, at) => `row/${at}`);
  await cluster.settle(Promise.all(names.map((name) => cluster.node('a').acquireLock(name))));

  const reading = streams.map(async (stream) => {
    const seen = [];
    for await (const event of stream) if (seen.push('name' in event && event.name) === names.length) break;
    return seen;
  });

  for (const seen of await cluster.settle(Promise.all(reading), given.withinMs)) expect(seen).toEqual(names);
  expect(link.worstDelayMs).toBeLessThan(1_000);
  expect(held.isHeld).toBe(true);
});

it.each([1, 3])('%i readers catch up in their first turn, while 24 others wait for events', async (readers) => {
  const { cluster, client } = await setUp(100_000);
  const { appliedIndex: after } = await cluster.settle(client.inspect('mine'));
  const names = Array.from({ length: 4_096 }, (_, at) => `row/${at}`);
  await cluster.settle(Promise.all(names.map((name) => cluster.node('a').acquireLock(name))));
  for (let at = 0; at < 24; at += 1) void codeOf(client.events({ prefix: 'quiet/', after }).next());
  await cluster.advance(100);

  const reading = Array.from({ length: readers }, async () => {
    const seen = [];
    for await (const event of client.events({ prefix: 'row/', after })) {
      if (seen.push('name' in event && event.name) === names.length) break;
    }
    return seen;
  });

  // The first turn comes after 2 s, and the second after 4 s.
  for (const seen of await cluster.settle(Promise.all(reading), 3_500)) expect(seen).toEqual(names);
});

it.each([
  { letter: 'x', sentBytes: 1 },
  { letter: '語', sentBytes: 3 },
  { letter: '"', sentBytes: 4 },
])('a backup of 2 MB of $letter is whole, and takes 8 pages', async ({ letter, sentBytes }) => {
  const { cluster, client, held } = await setUp(2_000);
  const value = letter.repeat(3_900 / sentBytes);
  const write = (at: number) => client.createRegister(`row/${at}`).set(value, { guard: held });
  await cluster.settle(Promise.all(Array.from({ length: 500 }, (_, at) => write(at))));
  const read = vi.spyOn(BackupPages.prototype, 'read');
  onTestFinished(() => read.mockRestore());

  const lines = await cluster.settle(collected(client.backup()));

  expect(new Set(lines.filter((line) => line.includes(JSON.stringify(value)))).size).toBe(500);
  expect(read).toHaveBeenCalledTimes(8);
  expect(held.isHeld).toBe(true);
});
