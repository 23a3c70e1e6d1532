import { expect, it } from 'vitest';
import { defaultNodeLimits } from '../../../src/node/options.ts';
import { PendingRequests } from '../../../src/node/requests/pending-requests.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import type { Packet } from '../../../src/transport/index.ts';
import { VirtualClock } from '../../api/virtual-clock.ts';
import { openOn, readyCluster, three } from '../client.ts';

const commandsIn = (packet: Packet | undefined): number =>
  packet?.kind === 'forward' && Array.isArray(packet.body) && packet.body[0] === 'commands' ? packet.body[2].length : 0;

/** Counts the commands that followers send to the leader. `arrivals` is asked with the count before each batch. */
function forwarded(cluster: SimulatedCluster, arrivals: (count: number) => number[] = () => [1]) {
  const seen = { count: 0 };
  cluster.arrivals = (_from, _to, packet) => {
    const commands = commandsIn(packet);
    const copies = commands === 0 ? [1] : arrivals(seen.count);
    seen.count += commands;
    return copies;
  };
  return seen;
}

it('a request is not repeated while its entry waits for slow disks', () => {
  const { cluster, followers } = readyCluster({
    timings: { heartbeatIntervalMs: 100, electionTimeoutMs: 10_000, diskStallTimeoutMs: 10_000 },
  });
  const client = openOn(cluster, followers[0], 1);
  const seen = forwarded(cluster);
  for (const id of three) cluster.diskMs.set(id, 5_000);

  const sequence = client.acquire('x');
  cluster.time.until(() => client.answers.has(sequence), 20_000, 'the grant');

  expect(seen.count).toBe(1);
});

it('a request is not repeated while earlier ones are still being answered', () => {
  const { cluster, followers } = readyCluster();
  const client = openOn(cluster, followers[0], 1);
  const seen = forwarded(cluster, (count) => [100 * count]);

  for (let at = 0; at < 20; at += 1) {
    client.acquire(`x${at}`);
    cluster.time.advance(1);
  }
  cluster.time.until(() => client.answers.size === 20, 5_000, 'all grants');

  expect(seen.count).toBe(20);
});

it('a lost request is repeated although later ones keep being answered', () => {
  const { cluster, followers } = readyCluster();
  const client = openOn(cluster, followers[0], 1);
  forwarded(cluster, (count) => (count === 0 ? [] : [1]));

  const lost = client.acquire('lost');
  for (let at = 0; at < 50; at += 1) {
    cluster.time.advance(10);
    client.acquire(`x${at}`);
  }

  expect(client.token(lost)).toBeGreaterThan(0);
});

/** Returns a function that has two copies of a request refused, and returns the time until the next attempt. */
function refusalsWith(diskStallTimeoutMs: number) {
  const clock = new VirtualClock();
  const timings = { diskStallTimeoutMs };
  const requests = new PendingRequests({
    clock,
    limits: defaultNodeLimits,
    timings,
    level: () => 1,
    wake: () => undefined,
  });
  requests.begin({ kind: 'started', node: 'a', incarnation: '1', run: 1, boot: '1' }, () => undefined);
  return (): number => {
    requests.resendAll();
    requests.resendAll();
    const copies = requests.takeOutbox();
    requests.receipt(copies, 'slow-down');
    return Math.round((copies[0]?.due ?? 0) - clock.now());
  };
}

it('the back-off after a refusal does not count the copies that piled up during a pause of the leader', () => {
  expect([1, 2, 3].map(refusalsWith(10_000))).toEqual([250, 500, 1_000]);
});

it.each([
  [200, 100],
  [1_000, 500],
  [60_000, 4_000],
])('with a diskStallTimeout of %i ms, the back-off after a refusal ends at %i ms', (stallMs, longestMs) => {
  expect(Math.max(...Array.from({ length: 10 }, refusalsWith(stallMs)))).toBe(longestMs);
});
