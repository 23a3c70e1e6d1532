import { describe, expect, it } from 'vitest';
import { type Dial, RemoteGateway } from '../../src/client/index.ts';
import { StatusProbes } from '../../src/host/auto-join/status-probes.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { type ClientRoute, NodeClock, RandomStream, SimulatedCluster } from '../../src/testing/index.ts';
import type { Refused } from '../../src/transport/index.ts';
import { type BalancerConditions, balancerAddress, SimulatedBalancer } from '../sim/balancer.ts';
import { distant, tlsSteps } from '../sim/distance.ts';
import { three } from './client.ts';
import { FleetClient, startBlank, ttlMax } from './fleet-clients.ts';

const checking: BalancerConditions = { choice: 'at random', checkMs: 500, otherAddresses: 'silent' };
const blind: BalancerConditions = { choice: 'in turn', checkMs: undefined, otherAddresses: 'silent' };
const unknownToken: Refused = { code: 'UNAUTHENTICATED', text: 'this client has an unknown token' };

function readyCluster(seed = 1, nodeIds: readonly string[] = three): SimulatedCluster {
  const cluster = new SimulatedCluster(nodeIds, { seed });
  cluster.startAll();
  cluster.untilReady();
  return cluster;
}

function balanced(conditions: BalancerConditions, seed = 1) {
  const cluster = readyCluster(seed);
  const balancer = new SimulatedBalancer(cluster, conditions, new RandomStream(seed, 'balancer'));
  const through = (dial: Dial, clock: NodeClock): Dial => balancer.before(dial, clock);
  return { cluster, balancer, route: { endpoints: [balancerAddress], through, pingIntervalMs: ttlMax / 10 } };
}

const clientOf = (cluster: SimulatedCluster, route: ClientRoute, label = 'client'): FleetClient =>
  new FleetClient(cluster, label, 'this release', route);

const nodeOf = (client: FleetClient): string => client.remote.gateway.server?.nodeId ?? '';

const dialling = (cluster: SimulatedCluster, through: NonNullable<ClientRoute['through']>) => {
  const clock = new NodeClock(cluster.time);
  const dial = through(cluster.dialFrom('client', clock), clock);
  return { clock, dial, random: cluster.random, logger: silentLogger, label: 'client', insecure: true };
};

const faults = {
  'is cut off': (cluster: SimulatedCluster, nodeId: string) => cluster.isolate(nodeId),
  hangs: (cluster: SimulatedCluster, nodeId: string) => cluster.pause(nodeId),
  dies: (cluster: SimulatedCluster, nodeId: string) => cluster.kill(nodeId),
};

describe.each([
  ['that checks readiness', checking],
  ['that takes all nodes in turn', blind],
  ['where the advertised names are unknown', { ...checking, otherAddresses: 'unknown' }],
] as const)('a client whose only endpoint is a balancer %s', (_, conditions) => {
  it.each(Object.entries(faults))('keeps its lock when its node %s', (_what, fault) => {
    for (let seed = 1; seed <= 4; seed += 1) {
      const { cluster, route } = balanced(conditions, seed);
      const client = clientOf(cluster, route);
      const hold = client.acquire('job');
      cluster.time.advance(seed * 490);
      const former = nodeOf(client);

      fault(cluster, former);
      cluster.time.advance(ttlMax + 1_000);

      expect(hold.isHeld, `seed ${seed}`).toBe(true);
      expect(nodeOf(client)).not.toBe(former);
    }
  });
});

describe('a client behind a balancer', () => {
  it('dials it at once after a broken connection, before the addresses that are out of reach', () => {
    const { cluster, route } = balanced(checking);
    const client = clientOf(cluster, route);
    client.acquire('job');

    cluster.breakStreams(nodeOf(client));
    cluster.time.until(() => !client.remote.gateway.isConnected, 100, 'the client notices it');
    cluster.time.advance(50);

    expect(client.remote.gateway.isConnected).toBe(true);
  });

  it('does not wait for the end of an attempt that has gone to a node that hangs', () => {
    const { cluster, route } = balanced(blind);
    cluster.pause('b');
    const { gateway } = cluster.connect('client', 1, route);

    cluster.time.advance(900);
    const wasConnected = gateway.isConnected;
    cluster.time.until(() => gateway.view !== undefined, 1_000, 'another node answers');

    expect(wasConnected).toBe(false);
  });

  it('dials it again while its links to two hanging nodes are still open', () => {
    const cluster = readyCluster(1, [...three, 'd', 'e']);
    const balancer = new SimulatedBalancer(cluster, blind, new RandomStream(1, 'balancer'));
    const through = (dial: Dial, clock: NodeClock): Dial => balancer.before(dial, clock);
    const client = clientOf(cluster, { endpoints: [balancerAddress], through, pingIntervalMs: ttlMax / 10 });
    client.acquire('job');
    cluster.time.advance(2_000);
    // The balancer has taken these in turn.
    const hanging = ['b', 'c'];
    expect(hanging).toContain(nodeOf(client));

    for (const nodeId of hanging) cluster.pause(nodeId);
    cluster.time.until(() => !hanging.includes(nodeOf(client)), ttlMax, 'it leaves them');

    expect(client.remote.gateway.isConnected).toBe(true);
  });

  it('loses its lock in time if it reaches no node any more', () => {
    const { cluster, route } = balanced(checking);
    const hold = clientOf(cluster, route).acquire('job');
    for (const nodeId of three) cluster.cut('client', nodeId);

    cluster.time.advance(ttlMax * 0.9);

    expect(hold.isHeld).toBe(false);
  });

  it.each([
    ['connects if one node refuses its token', ['b'], { isConnected: true, isDenied: false }],
    ['gives up if all nodes refuse its token', three, { isConnected: false, isDenied: true }],
  ])('%s', (_, refusing: readonly string[], expected) => {
    const { cluster, balancer, route } = balanced(blind);
    balancer.refusalAt = (nodeId) => (refusing.includes(nodeId) ? unknownToken : undefined);
    let isDenied = false;
    const gateway = new RemoteGateway({
      ...dialling(cluster, route.through),
      endpoints: route.endpoints,
      clusterId: undefined,
      requireLeader: true,
      pingIntervalMs: 1_000,
      denied: () => {
        isDenied = true;
      },
    });

    gateway.start(() => {});
    cluster.time.advance(2_000);

    expect({ isConnected: gateway.isConnected, isDenied }).toEqual(expected);
  });

  it.each([
    ['its token', unknownToken],
    ['its cluster', { code: 'WRONG_CLUSTER', text: 'another cluster' }],
  ] as const)('is not dismissed by single nodes that refuse %s during an outage', (_, refused) => {
    const { cluster, balancer, route } = balanced(blind);
    const client = clientOf(cluster, route);
    client.acquire('job');
    for (const nodeId of three) cluster.kill(nodeId);
    cluster.time.advance(10_000);
    balancer.refusalAt = (nodeId) => (nodeId === 'c' ? undefined : refused);
    cluster.start('c');

    for (let step = 0; step < 300; step += 1) {
      cluster.time.advance(100);
      expect(client.remote.gateway.dismissal).toBeUndefined();
    }
  });

  it('is not dismissed by four refusals in a row, however long they take', () => {
    const { cluster, balancer, route } = balanced(blind);
    // Without a session, it pauses for long between its dials.
    const client = clientOf(cluster, route);
    cluster.time.until(() => nodeOf(client) !== '', 10_000, 'a connection');
    for (const nodeId of three) cluster.kill(nodeId);
    cluster.time.advance(10_000);
    let dials = 0;
    balancer.refusalAt = () => {
      dials += 1;
      return dials % 5 === 0 ? undefined : unknownToken;
    };
    cluster.start('c');

    for (let step = 0; step < 300; step += 1) {
      cluster.time.advance(100);
      expect(client.remote.gateway.dismissal).toBeUndefined();
    }
    expect(dials).toBeGreaterThan(5);
  });

  it('reports a loss if it finds another cluster before it could send its release and its close', () => {
    const { cluster, route } = balanced(checking);
    const client = clientOf(cluster, route);
    const hold = client.acquire('job');
    const outcomes: string[] = [];
    cluster.hasTimedTokens = true;
    startBlank(cluster);
    cluster.time.advance(100);

    hold.release(({ kind }) => outcomes.push(kind));
    client.pool.close(() => undefined);
    cluster.time.until(() => outcomes.length > 0, ttlMax, 'the release ends');

    expect([client.remote.gateway.dismissal?.code, outcomes]).toEqual(['WRONG_CLUSTER', ['lost']]);
  });

  it('does not take its own cluster for another one, if other nodes answer its inquiries than those that refuse it', () => {
    const { cluster, balancer, route } = balanced(blind);
    const client = clientOf(cluster, route);
    client.acquire('job');
    let connections = 0;
    balancer.refusalAt = () => (++connections % 2 === 1 ? { code: 'WRONG_CLUSTER', text: 'another' } : undefined);

    cluster.breakStreams(nodeOf(client));
    cluster.time.advance(8_000);

    expect(client.remote.gateway.dismissal).toBeUndefined();
  });
});

describe('a distant client', () => {
  const slow = (stepsMs: readonly number[]) => (dial: Dial, clock: NodeClock) => distant(dial, clock, { stepsMs });

  it('connects at its first attempt with a round trip of 600 ms, and keeps a lock', () => {
    const cluster = readyCluster();
    cluster.linkMs = (from, to) => (from === 'client' || to === 'client' ? 300 : 1);
    const client = clientOf(cluster, { through: slow(tlsSteps(600)), pingIntervalMs: 1_000 });

    cluster.time.until(() => client.remote.gateway.isConnected, 3_100, 'the client is connected');
    const hold = client.acquire('job');
    cluster.time.advance(2 * ttlMax);

    expect(hold.isHeld).toBe(true);
  });

  it('connects if a step takes longer than its first limit', () => {
    const cluster = readyCluster();
    const { gateway } = cluster.connect('client', 1, { through: slow([7_000]) });

    cluster.time.until(() => gateway.isConnected, 20_000, 'the client is connected');
  });

  it('is back soon after a long outage, although its limits have grown', () => {
    for (const outageMs of [61_000, 65_000, 69_000, 73_000]) {
      const cluster = readyCluster(1, ['a']);
      let isDown = true;
      const { gateway } = cluster.connect('client', 1, {
        through: (dial, clock) => (options) => (isDown ? slow([1e9])(dial, clock) : dial)(options),
      });
      cluster.time.advance(outageMs);

      isDown = false;

      cluster.time.until(() => gateway.isConnected, 4_500, 'the client is connected');
    }
  });

  it('finds the cluster of a fleet with a round trip of 600 ms', () => {
    const cluster = readyCluster();
    cluster.linkMs = () => 300;
    const found: unknown[] = [];

    new StatusProbes(dialling(cluster, slow(tlsSteps(600)))).ask('a:7400', (status) => found.push(status?.nodeId));
    cluster.time.advance(5_000);

    expect(found).toEqual(['a']);
  });

  /** Asks a node every 3 s, as a search does. Returns who has answered, and how long each question took. */
  const askRepeatedly = (stepMs: number) => {
    const cluster = readyCluster();
    const probes = new StatusProbes(dialling(cluster, slow([stepMs])));
    return Array.from({ length: 5 }, () => {
      const startedAt = cluster.time.now;
      let result: { readonly nodeId: string | undefined; readonly ms: number } | undefined;
      probes.ask('a:7400', (status) => {
        result = { nodeId: status?.nodeId, ms: Math.round(cluster.time.now - startedAt) };
      });
      cluster.time.until(() => result !== undefined, 20_000, 'the probe ends');
      cluster.time.advance(1_000);
      return result;
    });
  };

  it.each([2_500, 7_000])('finds the cluster of a fleet if a step takes %i ms, after a first timeout', (stepMs) => {
    const found = askRepeatedly(stepMs).map((result) => result?.nodeId);

    expect([found[0], ...found.slice(-2)]).toEqual([undefined, 'a', 'a']);
  });

  it('never waits longer than its first limit for a node of a fleet that does not answer at all', () => {
    expect(askRepeatedly(1e9)).toEqual(Array(5).fill({ nodeId: undefined, ms: 2_000 }));
  });
});
