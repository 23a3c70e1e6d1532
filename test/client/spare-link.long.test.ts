import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Placement } from '../../src/client/placement.ts';
import { SimulatedCluster } from '../../src/testing/index.ts';
import { openOn, readyCluster, three } from '../node/client.ts';
import { holdsOf, plain, ttlMs } from '../node/pools.ts';
import { type Client, clientAt, countsAt, dialsOf, fleetAt, holders } from './many-clients.ts';

/** A client that a follower serves. */
function clientOfFollower(cluster: SimulatedCluster): Client {
  const client = fleetAt(cluster, 8).find(({ node }) => node() !== cluster.leader());
  if (client === undefined) throw new Error('all clients are at the leader');
  return client;
}

function makePairs(cluster: SimulatedCluster, { pool }: Client, count: number): void {
  for (let at = 0; at < count; at += 1) holdsOf(cluster, pool, [plain('busy')])[0]?.release(() => undefined);
}

describe('many idle clients', () => {
  it('spread over the nodes with two connections each, and stay there', () => {
    const { cluster } = readyCluster();
    const clients = fleetAt(cluster, 60);

    cluster.time.advance(25_000);

    expect(Math.min(...countsAt(clients))).toBeGreaterThanOrEqual(12);
    expect(clients.map(({ open }) => new Set(open()).size)).toEqual(clients.map(() => 2));
    expect(dialsOf(clients)).toHaveLength(120);
  });

  it('reach all members, an observer too, from one endpoint', () => {
    const { cluster, leader } = readyCluster();
    cluster.join('d');
    cluster.time.advance(1_000);
    cluster.runtime(leader).administer({ kind: 'add', nodeIds: ['d'], role: 'observer' }, () => undefined);
    cluster.time.until(() => cluster.runtime('d').isReady, 20_000, 'the observer serves');
    const arrived = vi.spyOn(Placement.prototype, 'arrived');
    onTestFinished(() => arrived.mockRestore());
    const clients = fleetAt(cluster, 60, { endpoints: ['a:7400'] });

    cluster.time.advance(15_000);

    const members = [...three, 'd'];
    const homes = [...new Set(arrived.mock.contexts as Placement[])].map(
      ({ rankOf }) => members.toSorted((one, other) => rankOf(`${one}:7400`) - rankOf(`${other}:7400`))[0],
    );
    expect(clients.map(({ node }) => node())).toEqual(homes);
    expect(new Set(homes)).toEqual(new Set(members));
    expect(holders(clients)).toBe(60);
  });

  it('do not choose a distant node', () => {
    const { cluster, followers } = readyCluster();
    cluster.linkMs = (from, to, packet) => (packet === undefined && [from, to].includes(followers[0]) ? 100 : 1);
    const clients = fleetAt(cluster, 20);

    cluster.time.advance(20_000);
    const dialled = dialsOf(clients).length;
    cluster.time.advance(20_000);

    expect(countsAt(clients, [followers[0]])).toEqual([0]);
    expect(dialsOf(clients)).toHaveLength(dialled);
  });

  it.each(['kill', 'pause'] as const)('keep their locks without a new connection after a %s of the leader', (fault) => {
    const { cluster, leader } = readyCluster();
    const clients = fleetAt(cluster, 30);
    const affected = clients.filter(({ node }) => node() === leader);
    const opened = new Map(affected.map((client) => [client, [...client.dials]]));

    cluster[fault](leader);
    cluster.time.advance(9_500);

    expect([holders(clients), ...countsAt(clients, [leader])]).toEqual([30, 0]);
    const later = affected.flatMap((client) => client.dials.filter((dial) => !opened.get(client)?.includes(dial)));
    expect([affected.length > 0, later.filter(({ sent }) => sent.includes('attach'))]).toEqual([true, []]);
  });

  it('return to a node that was restarted', () => {
    const { cluster, followers } = readyCluster();
    const clients = fleetAt(cluster, 30);
    const before = countsAt(clients);

    cluster.kill(followers[0]);
    cluster.time.advance(3_000);
    cluster.start(followers[0]);
    cluster.time.advance(20_000);

    expect([holders(clients), countsAt(clients)]).toEqual([30, before]);
  });

  it('replace their spare links over a time that grows with their number', () => {
    const { cluster, followers } = readyCluster();
    const clients = fleetAt(cluster, 400);
    const killedAt = cluster.time.now;

    cluster.kill(followers[0]);
    cluster.time.advance(1_000);

    // Two thirds of them have lost one of their links.
    expect(dialsOf(clients).filter(({ at }) => at >= killedAt).length).toBeLessThan(160);
  });

  it('cost the leader a number of rounds that does not grow with theirs', () => {
    const { cluster } = readyCluster();
    for (let at = 0; at < 200; at += 1) cluster.time.at(10 * at, () => clientAt(cluster, `client-${at}`));
    cluster.time.advance(4_000);
    let batches = 0;
    cluster.leaving = (_from, _to, packet) => {
      if (packet.kind === 'forward' && Array.isArray(packet.body) && packet.body[0] === 'beats') batches += 1;
    };

    cluster.time.advance(2_000);

    expect(batches).toBeGreaterThanOrEqual(2 * 16);
    expect(batches).toBeLessThanOrEqual(2 * 41);
  });
});

describe('a client', () => {
  it('with a session sends only heartbeats, and nothing of the session on its spare link', () => {
    const { cluster } = readyCluster();
    const client = clientOfFollower(cluster);

    cluster.time.advance(20_000);

    expect(client.dials.map(({ sent }) => [...new Set(sent)])).toEqual([
      ['query', 'open', 'submit', 'beat'],
      ['query'],
    ]);
  });

  it('moves to the leader while it is busy, and returns afterwards', () => {
    const { cluster, leader } = readyCluster();
    const client = clientOfFollower(cluster);
    const home = client.node();

    makePairs(cluster, client, 22);
    const whileBusy = client.node();
    cluster.time.advance(65_000);

    expect([whileBusy, client.node(), client.holds[0]?.isHeld]).toEqual([leader, home, true]);
  });

  it('does not move while a request of an administrator is open', () => {
    const { cluster } = readyCluster();
    const client = clientOfFollower(cluster);
    const [home, outcomes] = [client.node(), [] as unknown[]];
    client.gateway.administer({ kind: 'add', nodeIds: ['d'], role: 'voter' }, (end) => outcomes.push(end));

    makePairs(cluster, client, 22);

    expect([client.node(), outcomes]).toEqual([home, []]);
  });

  it('does not leave a node that knows no leader for a spare link that has gone silent', () => {
    const { cluster, leader } = readyCluster();
    const client = fleetAt(cluster, 12).find(({ spare }) => spare() === leader);
    const home = client?.node();
    for (const id of three) cluster.isolate(id);
    cluster.pause(leader);

    cluster.time.advance(4_500);

    expect([home === leader, client?.node()]).toEqual([false, home]);
  });

  it('does not leave a node that hangs for a spare one that hangs too', () => {
    const cluster = new SimulatedCluster([...three, 'd', 'e']);
    cluster.startAll();
    const leader = cluster.untilReady();
    const client = fleetAt(cluster, 8).find(({ node, spare }) => node() !== leader && spare() !== leader);
    const [home = '', spare = ''] = [client?.node(), client?.spare()];
    cluster.pause(home);
    cluster.pause(spare);

    cluster.time.until(() => ![home, ''].includes(client?.node() ?? ''), 9_000, 'another node serves');

    expect(client?.node()).not.toBe(spare);
    expect(client?.dials.filter(({ sent }) => sent.includes('attach'))).toHaveLength(1);
  });

  it('repeats on its spare link a query that a hanging node has not answered', () => {
    const { cluster } = readyCluster();
    const client = clientOfFollower(cluster);
    const [spare, outcomes] = [client.spare(), [] as unknown[]];
    cluster.pause(client.node());

    client.gateway.query({ kind: 'inspect', name: 'x', consistency: 'local' }, (outcome) => outcomes.push(outcome));
    cluster.time.until(() => client.node() === spare, 9_000, 'the spare link takes over');
    cluster.time.advance(100);

    expect(outcomes).toMatchObject([{ ok: true }]);
  });

  it('leaves a node that knows no leader within two seconds', () => {
    const { cluster, followers } = readyCluster();
    const clients = fleetAt(cluster, 60).filter(({ node }) => node() === followers[0]);
    cluster.time.advance(3_000);

    for (const id of three) cluster.cut(followers[0], id);
    cluster.time.until(() => !cluster.runtime(followers[0]).isReady, 5_000, 'the node knows no leader');
    cluster.time.advance(1_500);

    expect([clients.length > 10, ...countsAt(clients, [followers[0]])]).toEqual([true, 0]);
  });

  it('does not move home to a node that is far behind', () => {
    const { cluster, leader } = readyCluster();
    const client = clientOfFollower(cluster);
    const home = client.node();
    makePairs(cluster, client, 22);
    cluster.cutOneWay(leader, home, 'log');
    makePairs(cluster, client, 1);

    cluster.time.advance(70_000);

    expect([cluster.runtime(home).isReady, client.node()]).toEqual([true, leader]);
  });

  it('does not keep a spare link to a home that is far behind', () => {
    const { cluster, leader } = readyCluster();
    const client = clientOfFollower(cluster);
    const home = client.node();
    makePairs(cluster, client, 22);
    cluster.cutOneWay(leader, home, 'log');
    makePairs(cluster, client, 1);
    cluster.time.advance(61_000);
    cluster.time.until(() => client.spare() === home, 30_000, 'it asks its home');
    cluster.time.advance(2_000);

    cluster.time.until(() => client.spare() !== home, 5_000, 'it gives up its home');

    expect(client.node()).toBe(leader);
  });

  it('leaves a home with too little disk space, which would refuse its acquires', () => {
    const { cluster } = readyCluster();
    const client = clientOfFollower(cluster);
    const home = cluster.runtime(client.node());
    Object.defineProperty(home, 'isDiskLow', { value: true });

    const refusals = Array.from({ length: 40 }, () => {
      cluster.time.advance(1_000);
      return client.gateway.refusal();
    });

    expect(refusals.filter((refusal) => refusal !== undefined)).toEqual([]);
    expect(client.dials.length).toBeLessThan(10);
  });

  it('has no heartbeat acknowledged by a node without a quorum, on either link', () => {
    const { cluster } = readyCluster();
    const client = clientOfFollower(cluster);

    for (const id of three) cluster.isolate(id);
    cluster.time.advance(5_000);

    expect(client.pool.heartbeatAgeMs).toBeGreaterThanOrEqual(5_000);
  });

  it('learns on its spare link of a revocation that it has missed, before a heartbeat counts there', () => {
    const { cluster, leader } = readyCluster();
    const client = clientOfFollower(cluster);
    const [hold] = client.holds;
    const [name, token, spare] = [hold?.name ?? '', hold?.token ?? 0, client.spare()];
    cluster.cut(name, client.node());
    openOn(cluster, leader, 1).order({ kind: 'force-release', name, token, actor: 'ann', reason: 'it hangs' });

    cluster.time.until(() => client.node() === spare, 6_000, 'the spare link serves');
    cluster.time.until(() => (client.pool.heartbeatAgeMs ?? ttlMs) < 1_500, 2_000, 'a heartbeat counts');

    expect(hold?.isHeld).toBe(false);
  });

  it('never uses a link again that has served, because it has not listened there meanwhile', () => {
    const { cluster } = readyCluster();
    const client = clientOfFollower(cluster);

    makePairs(cluster, client, 22);

    const served = client.dials.filter(({ sent }) => sent.includes('submit'));
    expect(served.map(({ isOpen }) => isOpen)).toEqual([false, true]);
  });
});

describe('a client of the leader whose two nodes are silent', () => {
  function atLeader() {
    const { cluster, leader, followers } = readyCluster();
    const client = clientAt(cluster, 'client');
    cluster.time.advance(1_000);
    makePairs(cluster, client, 20);
    cluster.time.advance(4_000);
    const dials = client.dials.length;
    const untilDial = () => cluster.time.until(() => client.dials.length > dials, 6_000, 'it dials the third node');
    return { cluster, leader, followers, client, untilDial };
  }

  it('stays if all nodes had stalled, and the leader resumes last', () => {
    const { cluster, leader, followers, client, untilDial } = atLeader();
    for (const id of three) cluster.pause(id);
    untilDial();

    for (const id of followers) cluster.resume(id);
    cluster.time.advance(600);
    const meanwhile = client.node();
    cluster.resume(leader);
    cluster.time.advance(2_000);

    expect([meanwhile, client.node(), cluster.leader(), holders([client])]).toEqual([leader, leader, leader, 1]);
  });

  it('takes the third without a confirmed read when it gives the leader up', () => {
    const { cluster, leader, followers, client, untilDial } = atLeader();
    const spare = client.spare();
    const third = followers.find((id) => id !== spare) ?? '';
    for (const id of three) cluster.pause(id);
    untilDial();
    cluster.time.advance(500);

    cluster.resume(third);
    cluster.time.advance(300);
    const meanwhile = client.node();
    cluster.time.until(() => client.node() !== leader, 300, 'it leaves the leader');
    const afterwards = client.node();
    cluster.resume(spare);
    cluster.time.advance(ttlMs);

    expect([meanwhile, afterwards, holders([client])]).toEqual([leader, third, 1]);
  });

  it('takes the third as soon as that loses its leader', () => {
    const { cluster, leader, followers, client, untilDial } = atLeader();
    const spare = client.spare();
    const third = followers.find((id) => id !== spare) ?? '';
    for (const id of [leader, spare]) cluster.cut('client', id);
    untilDial();
    for (const id of [leader, spare]) cluster.pause(id);
    cluster.time.advance(100);
    const meanwhile = client.node();

    cluster.kill(leader);
    cluster.time.advance(500);

    expect([meanwhile, client.node(), client.gateway.view?.isReady]).toEqual([leader, third, false]);
  });

  it('moves to the third at once if only its own connections are broken', () => {
    const { cluster, leader, followers, client, untilDial } = atLeader();
    const third = followers.find((id) => id !== client.spare());
    for (const id of [leader, client.spare()]) cluster.cut('client', id);
    untilDial();

    cluster.time.advance(100);

    expect([client.node(), holders([client])]).toEqual([third, 1]);
  });
});
