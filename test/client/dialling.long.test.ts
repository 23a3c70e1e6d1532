import { describe, expect, it } from 'vitest';
import { StatusProbes } from '../../src/host/auto-join/status-probes.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { type ClientRoute, NodeClock, SimulatedCluster } from '../../src/testing/index.ts';
import { readyCluster } from '../node/client.ts';
import { balancerAddress } from '../sim/balancer.ts';
import { distant } from '../sim/distance.ts';
import { type Client, clientAt, dialsOf, fleetAt, holders } from './many-clients.ts';

const turnMs = 50;

function singleNode(acceptMs = 0): SimulatedCluster {
  const cluster = new SimulatedCluster(['a']);
  cluster.startAll();
  cluster.untilReady();
  cluster.acceptMs.set('a', acceptMs);
  return cluster;
}

const crowdAt = (cluster: SimulatedCluster, size: number, ttlMs?: number): Client[] =>
  Array.from({ length: size }, (_, at) => clientAt(cluster, `client-${at}`, {}, ttlMs));

const served = (clients: readonly Client[]): number => clients.filter(({ gateway }) => gateway.isConnected).length;

const openOf = (clients: readonly Client[]): number => clients.flatMap(({ open }) => open()).length;

/** A balancer in front of the node `a`, and of one that accepts connections and never answers. */
const balanced = (hangs: () => boolean): ClientRoute => ({
  endpoints: [balancerAddress],
  through: (dial, clock) => (options) => {
    if (options.endpoint !== balancerAddress) return distant(dial, clock, { stepsMs: [1e9] })(options);
    return hangs() ? distant(dial, clock, { stepsMs: [1, 1e9] })(options) : dial({ ...options, endpoint: 'a:7400' });
  },
});

describe('a node that takes one connection in each turn', () => {
  it('serves a crowd with one turn for each client, and then empties its queue', () => {
    const cluster = singleNode(turnMs);
    const clients = crowdAt(cluster, 120);

    cluster.time.advance(121 * turnMs);

    expect([holders(clients), openOf(clients)]).toEqual([120, 120]);
    expect(dialsOf(clients).length).toBeLessThan(3 * 120);
    cluster.time.until(() => cluster.queue('a').length === 0, 2 * 120 * turnMs, 'the queue is empty');
  });

  it('empties its queue while further clients keep arriving', () => {
    const cluster = singleNode(turnMs);
    const clients = crowdAt(cluster, 80);

    for (let at = 0; at < 40; at += 1) {
      clients.push(clientAt(cluster, `later-${at}`));
      cluster.time.advance(10 * turnMs);
    }

    expect([holders(clients), openOf(clients), cluster.queue('a').length]).toEqual([120, 120, 0]);
  });

  it('gets all holders back in time, with few further dials because they know that it is no balancer', () => {
    const cluster = singleNode();
    const clients = fleetAt(cluster, 100);
    cluster.acceptMs.set('a', turnMs);

    cluster.breakStreams('a');
    cluster.time.advance(10_000);

    expect(holders(clients)).toBe(100);
    expect(dialsOf(clients).length - 100).toBeLessThan(130);
  });

  it('serves a client in its turn although its fleet has named the same endpoint again', () => {
    const cluster = singleNode(5_000);
    const { gateway } = clientAt(cluster, 'client');
    cluster.time.advance(3_000);

    gateway.redirect({ endpoints: ['a:7400'] });
    cluster.time.advance(2_100);

    expect(gateway.isConnected).toBe(true);
  });

  it.each([
    [2, 100],
    [5, 0],
  ])('gets %i dials from a client beside %i others, although a fleet names its endpoint again', (count, others) => {
    const cluster = singleNode();
    const { gateway, dials } = clientAt(cluster, 'client', {}, 30_000);
    fleetAt(cluster, others);
    cluster.acceptMs.set('a', 60_000);
    cluster.breakStreams('a');
    cluster.time.advance(200);

    gateway.redirect({ endpoints: ['a:7400'] });
    cluster.time.advance(3_500);

    expect(dials).toHaveLength(count);
  });

  it('is known to have a queue also by a crowd with a short TTL', () => {
    const cluster = singleNode();
    const clients = crowdAt(cluster, 100, 4_000);
    cluster.time.advance(4_000);
    cluster.acceptMs.set('a', 18);

    cluster.breakStreams('a');
    cluster.time.advance(4_000);

    expect(holders(clients)).toBe(100);
    expect(dialsOf(clients).length - 100).toBeLessThan(110);
  });

  it('serves the clients that have found its queue full', () => {
    const cluster = singleNode(turnMs);
    cluster.queue('a').lengthMax = 10;
    const clients = crowdAt(cluster, 30);

    cluster.time.advance(900);
    expect(served(clients)).toBe(10);
    cluster.time.advance(4_000);
    expect([served(clients), openOf(clients)]).toEqual([30, 30]);
  });

  it('answers the repeated status probes of a fleet, which do not lengthen its queue', () => {
    const cluster = singleNode(turnMs);
    let [answers, longest] = [0, 0];
    for (let at = 0; at < 100; at += 1) {
      const [label, clock] = [`process-${at}`, new NodeClock(cluster.time)];
      const dial = cluster.dialFrom(label, clock);
      const probes = new StatusProbes({
        clock,
        dial,
        random: cluster.random,
        logger: silentLogger,
        label,
        insecure: true,
      });
      const ask = (): void =>
        probes.ask('a:7400', (status) => (status === undefined ? clock.after(500, ask) : answers++));
      ask();
    }
    cluster.dequeued = () => {
      longest = Math.max(longest, cluster.queue('a').length);
    };

    cluster.time.advance(150 * turnMs);

    expect([answers, longest, cluster.queue('a').length]).toEqual([100, 99, 0]);
  });
});

describe('clients whose only node is down', () => {
  it.each([
    { ttlMs: 10_000, downMs: 6_400, isFixed: false },
    { ttlMs: 10_000, downMs: 6_800, isFixed: true },
    { ttlMs: 3_000, downMs: 1_900, isFixed: false },
    { ttlMs: 3_000, downMs: 1_900, isFixed: true },
    { ttlMs: 30_000, downMs: 20_700, isFixed: false },
  ])('keep their locks if it is back just in time: %j', ({ ttlMs, downMs, isFixed }) => {
    const cluster = singleNode();
    const clients = crowdAt(cluster, 20, ttlMs);
    if (isFixed) for (const { gateway } of clients) gateway.redirect({ endpoints: ['a:7400'], isFixed });
    // The next heartbeats are about to be sent, so the least time is left.
    cluster.time.advance(ttlMs / 5);

    cluster.kill('a');
    cluster.time.advance(downMs);
    cluster.start('a');
    cluster.time.advance(ttlMs);

    expect(holders(clients)).toBe(20);
  });

  it.each([
    ['without a session', 0, 4_000],
    ['past their deadline', 1_000, 10_000],
  ])('dial at most once a second %s', (_, upMs, downMs) => {
    const cluster = singleNode();
    const { dials } = clientAt(cluster, 'client');
    cluster.time.advance(upMs);
    cluster.kill('a');
    cluster.time.advance(downMs);
    dials.length = 0;

    cluster.time.advance(10_000);

    expect(dials.length).toBeGreaterThanOrEqual(5);
    expect(dials.length).toBeLessThanOrEqual(10);
  });

  it('do not stay in the queue that it had', () => {
    const cluster = singleNode(60_000);
    const { gateway } = clientAt(cluster, 'client');
    cluster.time.advance(13_000);

    cluster.kill('a');
    cluster.acceptMs.clear();
    cluster.start('a');

    cluster.time.until(() => gateway.isConnected, 2_100, 'the client is served');
  });
});

describe('a node that hangs', () => {
  it.each([
    [1, 1_150],
    [2, 2_600],
    [3, 4_100],
    [4, 6_700],
  ])('and gets the first %i connections of a balancer costs at most %i ms', (count, ms) => {
    const cluster = singleNode();
    let left = count;
    const client = clientAt(
      cluster,
      'client',
      balanced(() => left-- > 0),
    );

    cluster.time.advance(ms);

    expect([served([client]), openOf([client])]).toEqual([1, 1]);
  });

  it('for 6 s behind a proxy at its own address, which loses the connections of that time, costs no lock', () => {
    const cluster = singleNode();
    let hangs = false;
    const clients = fleetAt(cluster, 20, {
      through: (dial, clock) => (options) => (hangs ? distant(dial, clock, { stepsMs: [1, 1e9] }) : dial)(options),
    });

    hangs = true;
    cluster.breakStreams('a');
    cluster.time.advance(6_000);
    hangs = false;
    cluster.time.advance(4_000);

    expect(holders(clients)).toBe(20);
  });

  it('for half a second behind a proxy at its own address serves again within another second', () => {
    const cluster = singleNode();
    let hangs = false;
    const clients = fleetAt(cluster, 5, {
      through: (dial, clock) => (options) => (hangs ? distant(dial, clock, { stepsMs: [1, 1e9] }) : dial)(options),
    });

    hangs = true;
    cluster.breakStreams('a');
    cluster.time.advance(500);
    hangs = false;
    cluster.time.advance(1_000);

    expect(served(clients)).toBe(5);
  });

  it('delays new clients by one head start, and does not keep them without a spare connection', () => {
    const {
      cluster,
      leader,
      followers: [hanging, healthy],
    } = readyCluster();
    cluster.pause(hanging);
    const clients = crowdAt(cluster, 12);

    cluster.time.advance(300);
    expect(served(clients)).toBe(12);
    cluster.time.advance(7_000);
    for (const { open } of clients) expect(open()).toEqual(expect.arrayContaining([leader, healthy]));

    cluster.resume(hanging);
    cluster.time.advance(1_000);
    expect([holders(clients), openOf(clients)]).toEqual([12, 24]);
  });

  it('has no attempt of a client for more than half a minute, and none after its close', () => {
    const cluster = singleNode();
    cluster.pause('a');
    const { dials, gateway, open } = clientAt(cluster, 'client');

    cluster.time.advance(60_000);
    expect(dials.find(({ isOpen }) => isOpen)?.at).toBeGreaterThan(cluster.time.now - 30_010);
    expect(open().length).toBeLessThanOrEqual(7);
    gateway.close();
    cluster.time.advance(1);
    expect(open()).toEqual([]);
  });
});

it('a client keeps one connection to a node without a leader, and is served on it once there is one', () => {
  const cluster = new SimulatedCluster(['a', 'b', 'c']);
  cluster.startAll();
  cluster.untilReady();
  cluster.isolate('a');
  for (const nodeId of ['b', 'c']) cluster.cut('client', nodeId);
  cluster.time.advance(5_000);
  const client = clientAt(cluster, 'client', { endpoints: ['a:7400'] });
  cluster.time.advance(15_000);

  cluster.heal();
  for (const nodeId of ['b', 'c']) cluster.cut('client', nodeId);
  cluster.untilReady();
  cluster.time.advance(200);

  expect([holders([client]), client.dials.filter(({ endpoint }) => endpoint === 'a:7400').length]).toEqual([1, 1]);
});
