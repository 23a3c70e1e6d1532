import { describe, expect, it } from 'vitest';
import { Endpoints } from '../../../src/client/endpoints.ts';
import { knownLevels } from '../../../src/commands/index.ts';
import { NodeClock, SimulatedCluster } from '../../../src/testing/index.ts';

function blank(nodeIds: readonly string[], setUp: (cluster: SimulatedCluster) => void = () => undefined) {
  const cluster = new SimulatedCluster(nodeIds);
  cluster.foundsAfterMs = 1_000;
  setUp(cluster);
  cluster.startAll();
  const isFounded = (): boolean => nodeIds.some((id) => cluster.runtime(id).status().clusterId !== undefined);
  const foundedAt = (): number => {
    cluster.time.until(isFounded, 30_000, 'a cluster');
    return cluster.time.now;
  };
  return { cluster, foundedAt };
}

/** A client that names the cluster, or else a new one, dials only node a. */
function dial(cluster: SimulatedCluster, clusterId: string | undefined): void {
  const channel = { send: () => true, close: () => undefined };
  const hello = { clusterId, label: 'client', requireLeader: true, levels: knownLevels };
  cluster.processes.get('a')?.service.accept(hello as never, channel as never);
}

describe.each([[['a']], [['a', 'b', 'c']]])('the blank nodes %j', (nodeIds) => {
  it('found their cluster after a second, although a new client dials', () => {
    const { cluster, foundedAt } = blank(nodeIds);
    cluster.time.advance(500);
    dial(cluster, undefined);

    expect(foundedAt()).toSatisfy((ms: number) => ms >= 1_000 && ms < 1_200);
  });

  it('wait for 10 s after a client of another cluster has first dialled one of them, and say why', () => {
    const lines: string[] = [];
    const { cluster, foundedAt } = blank(nodeIds, (each) => {
      each.logged = (_, text) => lines.push(text);
    });
    cluster.time.advance(900);
    dial(cluster, 'former');
    cluster.time.advance(5_000);
    dial(cluster, 'former');

    expect(cluster.runtime('a').status().reason).toContain('a client of another cluster');
    expect(foundedAt()).toSatisfy((ms: number) => ms >= 10_900 && ms < 11_100);
    expect(lines.filter((line) => line.includes('a client of another cluster'))).toHaveLength(1);
  });

  it('do not wait for such a client if their cluster will be sealed', () => {
    const { cluster, foundedAt } = blank(nodeIds, (each) => {
      each.isSealed = true;
    });
    cluster.time.advance(5);
    dial(cluster, 'former');

    expect(foundedAt()).toBeLessThan(1_200);
  });
});

it('a client with a session pauses for half a second at most, so that it is heard', () => {
  const { time, random } = new SimulatedCluster(['a']);
  const endpoints = new Endpoints({ endpoints: ['a:7400'] }, new NodeClock(time), random);

  const pausesMs = Array.from({ length: 20 }, () => endpoints.next(undefined, 9_000).pauseMs);

  expect(Math.max(...pausesMs)).toBeLessThanOrEqual(500);
});

it('a blank node that was blocked goes on listening afterwards', () => {
  const { cluster, foundedAt } = blank(['a']);
  cluster.time.advance(50);
  cluster.pause('a');
  cluster.time.advance(3_000);
  cluster.resume('a');
  cluster.time.advance(500);
  dial(cluster, 'former');

  expect(foundedAt()).toBeGreaterThan(13_000);
});

it('a blank node whose port opens late listens for a whole second from then on', () => {
  const { cluster, foundedAt } = blank(['a'], (each) => {
    each.portDelayMs = 3_000;
  });
  cluster.time.advance(3_900);
  dial(cluster, 'former');

  expect(foundedAt()).toBeGreaterThan(13_000);
});
