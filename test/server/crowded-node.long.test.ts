import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HoldfastNode } from '../../src/holdfast.ts';
import { HostInbox } from '../../src/host/contract/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { Pacer } from '../../src/server/pacer.ts';
import { SimulatedCluster } from '../../src/testing/index.ts';
import { SimulatedHost } from '../../src/testing/simulated-host.ts';
import { VirtualClock } from '../api/virtual-clock.ts';
import { type Client, countsAt, dialsOf, fleetAt, holders } from '../client/many-clients.ts';
import { openOn, readyCluster, three } from '../node/client.ts';

/** Each node has about 200 connections, and all clients have their spare ones. */
function crowdedCluster() {
  const ready = readyCluster();
  const clients = fleetAt(ready.cluster, 300);
  ready.cluster.time.advance(5_000);
  return { ...ready, clients };
}

/** Forgets what the clients have sent and received so far. */
function forgetMessages(clients: readonly Client[]): void {
  for (const { sent, frames } of dialsOf(clients)) [sent.length, frames.length] = [0, 0];
}

const sentBy = (clients: readonly Client[], kind: string): number =>
  dialsOf(clients).flatMap(({ sent }) => sent.filter((each) => each === kind)).length;

function stopGracefully(cluster: SimulatedCluster, nodeId: string, ms: number): void {
  cluster.retire(nodeId, ms);
  cluster.stop(nodeId, ms, () => undefined);
}

describe('a node that stops', () => {
  it('without notice serves nobody any more, however many clients it has', () => {
    const { cluster, followers, clients } = crowdedCluster();

    cluster.stop(followers[0], 5_000, () => undefined);
    cluster.time.advance(10);

    expect(countsAt(clients, [followers[0]])).toEqual([0]);
  });

  it('sends many clients away one after the other, and they keep their locks', () => {
    const { cluster, followers, clients } = crowdedCluster();
    const left = () => countsAt(clients, [followers[0]])[0] ?? 0;
    const before = left();

    stopGracefully(cluster, followers[0], 5_000);
    cluster.time.advance(1_280);
    const halfway = left();
    cluster.time.advance(1_400);

    expect([left(), cluster.isAlive(followers[0])]).toEqual([0, false]);
    expect(Math.abs(halfway / before - 0.5)).toBeLessThan(0.1);
    cluster.time.advance(10_000);
    expect(holders(clients)).toBe(300);
  });

  it('hands leadership over first, and has sent all clients away within its time limit', () => {
    const { cluster, leader, clients } = crowdedCluster();

    stopGracefully(cluster, leader, 1_000);
    cluster.time.advance(200);
    const { role, leader: successor } = cluster.runtime(leader).status();
    cluster.time.advance(400);
    const isStillServing = countsAt(clients, [leader])[0] !== 0;
    cluster.time.advance(400);

    expect([role, successor]).toEqual(['follower', cluster.leader()]);
    expect([isStillServing, cluster.isAlive(leader), ...countsAt(clients, [leader])]).toEqual([true, false, 0]);
  });

  it('sends the rest away at once if its time is cut short', () => {
    const { cluster, followers, clients } = crowdedCluster();
    stopGracefully(cluster, followers[0], 5_000);

    cluster.retire(followers[0]);
    cluster.time.advance(100);

    expect([cluster.isAlive(followers[0]), ...countsAt(clients, [followers[0]])]).toEqual([false, 0]);
  });

  it.each([
    [false, true],
    [true, false],
  ])('through close({ leave: %s }) serves its clients for a while: %s', (leave, isServing) => {
    const { cluster, followers } = readyCluster();
    cluster.kill(followers[0]);
    const settings = { sessionTtl: 10_000, closeTimeout: 5_000, logger: silentLogger };
    const [label, inbox] = [followers[0], new HostInbox()];
    const node = new HoldfastNode({ host: new SimulatedHost(cluster, label, inbox), inbox, label, settings });
    cluster.untilReady();
    const clients = fleetAt(cluster, 300);

    void node.close({ leave });
    cluster.time.advance(500);

    expect(countsAt(clients, [followers[0]])[0] !== 0).toBe(isServing);
  });

  it('does not wait with few clients', () => {
    const { cluster, followers } = readyCluster();
    fleetAt(cluster, 60);

    stopGracefully(cluster, followers[0], 5_000);
    cluster.time.advance(100);

    expect(cluster.isAlive(followers[0])).toBe(false);
  });

  it('does not wait if it cannot serve', () => {
    const { cluster, followers } = crowdedCluster();
    for (const id of three) cluster.cut(followers[0], id);
    cluster.time.until(() => !cluster.runtime(followers[0]).isReady, 5_000, 'the node knows no leader');

    stopGracefully(cluster, followers[0], 5_000);
    cluster.time.advance(100);

    expect(cluster.isAlive(followers[0])).toBe(false);
  });

  it('does not wait if its clients have no other node', () => {
    const cluster = new SimulatedCluster(['a']);
    cluster.startAll();
    const leader = cluster.untilReady();
    fleetAt(cluster, 200);

    stopGracefully(cluster, leader, 5_000);
    cluster.time.advance(100);

    expect(cluster.isAlive(leader)).toBe(false);
  });
});

describe('the many clients of a node', () => {
  it('learn of a new leader ahead of their next answer, and otherwise one after the other', () => {
    const { cluster, leader, followers, clients } = crowdedCluster();
    const staying = clients.filter(({ node }) => node() !== leader);
    const links = dialsOf(staying).filter(({ endpoint, isOpen }) => isOpen && !endpoint.startsWith(leader));
    const told = () => links.filter(({ frames }) => frames.flat().includes('cluster')).length;

    cluster.kill(leader);
    forgetMessages(clients);
    cluster.time.until(
      () => followers.every((id) => cluster.runtime(id).isReady && cluster.leader() !== undefined),
      3_000,
      'a leader',
    );
    const toldAtOnce = told();
    cluster.time.advance(6_000);

    expect(toldAtOnce).toBeLessThan(links.length / 4);
    expect(told()).toBe(links.length);
    expect(links.filter(({ frames }) => frames[0]?.[0] !== 'cluster')).toEqual([]);
    expect(staying.filter(({ gateway }) => gateway.view?.leader !== cluster.leader())).toEqual([]);
  });

  it('send no pings and no more heartbeats during an election', () => {
    const { cluster, leader, clients } = crowdedCluster();
    const staying = clients.filter(({ node }) => node() !== leader);

    cluster.kill(leader);
    forgetMessages(clients);
    cluster.time.advance(4_000);

    expect([sentBy(staying, 'ping'), sentBy(staying, 'beat')]).toEqual([0, 2 * staying.length]);
  });

  it('do not ping it for an answer that has arrived while their own process was busy', () => {
    const { cluster, clients } = crowdedCluster();
    const pings = clients.slice(0, 10).map((client) => {
      forgetMessages([client]);
      cluster.time.until(() => sentBy([client], 'beat') > 0, 2_100, 'a heartbeat');
      const serving = client.dials.find(({ sent }) => sent.includes('beat'));
      client.clock.pause();
      cluster.time.advance(1_200);
      client.clock.resume();
      cluster.time.advance(10);
      return serving?.sent.includes('ping');
    });

    expect(new Set(pings)).toEqual(new Set([false]));
  });

  it('do not send heartbeats twice as often while those are not acknowledged', () => {
    const { cluster, clients } = crowdedCluster();

    for (const id of three) cluster.isolate(id);
    forgetMessages(clients);
    cluster.time.advance(6_000);

    expect(sentBy(clients, 'beat')).toBe(3 * clients.length);
  });

  it('leave it within a heartbeat interval and a second when it knows no leader', () => {
    const { cluster, followers, clients } = crowdedCluster();
    for (const id of three) cluster.cut(followers[0], id);
    cluster.time.until(() => !cluster.runtime(followers[0]).isReady, 5_000, 'the node knows no leader');

    cluster.time.advance(3_100);

    expect(countsAt(clients, [followers[0]])).toEqual([0]);
  });

  it('do not leave it because of an election', () => {
    const { cluster, leader, clients } = crowdedCluster();
    cluster.time.advance(20_000);
    const staying = clients.filter(({ node }) => node() !== leader);

    cluster.kill(leader);
    forgetMessages(clients);
    cluster.time.advance(1_900);

    expect(sentBy(staying, 'attach')).toBe(0);
  });

  it('learn that it is not crowded any more when most of them have left', () => {
    const { cluster, clients } = crowdedCluster();
    const [staying, leaving] = [clients.slice(0, 10), clients.slice(10)];
    const areCrowded = () => [...new Set(staying.map(({ gateway }) => gateway.isCrowded))];
    const before = areCrowded();

    for (const { gateway } of leaving) gateway.close();
    cluster.time.advance(100);

    expect([before, areCrowded()]).toEqual([[true], [false]]);
  });

  it('open a spare link soon after they have moved home', () => {
    const { cluster, followers, clients } = crowdedCluster();
    cluster.kill(followers[0]);
    cluster.time.advance(3_000);
    cluster.start(followers[0]);
    cluster.time.until(() => (countsAt(clients, [followers[0]])[0] ?? 0) >= 20, 30_000, 'clients return');
    const returned = clients.filter(({ node }) => node() === followers[0]);

    cluster.time.advance(1_100);

    expect(returned.filter(({ open }) => open().length < 2)).toEqual([]);
  });

  it.each(['is cut off', 'is frozen'])('keep their locks when it %s', (fault) => {
    const { cluster, followers, clients } = crowdedCluster();

    if (fault === 'is frozen') cluster.pause(followers[0]);
    else for (const id of three) cluster.cut(followers[0], id);
    cluster.time.advance(5_500);
    const left = countsAt(clients, [followers[0]]);
    cluster.time.advance(10_000);

    expect([...left, holders(clients)]).toEqual([0, 300]);
  });
});

describe('a heartbeat that finds no leader', () => {
  it.each([0, 1] as const)('is acknowledged by the next one, at follower %i', (at) => {
    const { cluster, leader, followers } = readyCluster();
    const client = openOn(cluster, followers[at], 1);

    cluster.kill(leader);
    client.beat(7);
    cluster.time.advance(2_000);

    expect(client.acknowledged).toEqual([7]);
  });

  it('is not repeated when it is old, because its sender may be dead', () => {
    const { cluster, followers } = readyCluster();
    const client = openOn(cluster, followers[0], 1);
    cluster.isolate(followers[0]);
    cluster.time.until(() => !cluster.runtime(followers[0]).isReady, 5_000, 'the node knows no leader');

    client.beat(7);
    cluster.time.advance(2_100);
    cluster.heal();
    cluster.time.until(() => cluster.runtime(followers[0]).isReady, 5_000, 'the node knows the leader');
    cluster.time.advance(1_000);

    expect([client.acknowledged, client.ended_]).toEqual([[], undefined]);
  });
});

it('a pacer does each item once and in order, never ahead of an even pace, and all in time', async () => {
  const property = fc.property(fc.integer({ min: 1, max: 500 }), fc.integer({ min: 1, max: 5_000 }), (count, ms) => {
    const clock = new VirtualClock();
    const start = clock.now();
    const done: { item: number; at: number }[] = [];
    const items = Array.from({ length: count }, (_, item) => item);

    new Pacer<number>(clock, (item) => done.push({ item, at: clock.now() - start })).add(items, ms);
    clock.pass(ms);

    expect(done.map(({ item }) => item)).toEqual(items);
    expect(done.filter(({ item, at }) => at + 1e-6 < ((item + 1) / count) * ms)).toEqual([]);
  });
  await fc.assert(property);
});
