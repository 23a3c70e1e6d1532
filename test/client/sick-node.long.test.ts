import { describe, expect, it } from 'vitest';
import type { Dial } from '../../src/client/index.ts';
import { silentLogger } from '../../src/platform/index.ts';
import { messagesOf, parseServerMessage } from '../../src/protocol/index.ts';
import { type ClientRoute, RandomStream, SimulatedCluster } from '../../src/testing/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { readyCluster, three } from '../node/client.ts';
import { ask, holdsOf, plain } from '../node/pools.ts';
import {
  atFollower,
  type Client,
  clientAt,
  countsAt,
  dialsOf,
  fleetAt,
  holders,
  pairMs,
  refusingSessions,
} from './many-clients.ts';

type Sickness = (cluster: SimulatedCluster, nodeIds: readonly string[]) => void;

const delay =
  (ms: () => number): Sickness =>
  (cluster, nodeIds) => {
    cluster.linkMs = (from, to) => (nodeIds.includes(from) || nodeIds.includes(to) ? ms() : 1);
  };

const sicknesses = {
  'has a delay of 150 ms': delay(() => 150),
  'loses packets': (cluster, nodeIds) => {
    const stream = new RandomStream(1, 'loss');
    const repeatedAfter = (ms: number): number => (stream.chance(0.3) ? ms + repeatedAfter(2 * ms) : 1);
    delay(() => repeatedAfter(200))(cluster, nodeIds);
  },
  'gets its entries late': (cluster, nodeIds) => {
    const hasEntries = (packet: unknown) => JSON.stringify(packet ?? '').includes('"entries":[{');
    cluster.linkMs = (_from, to, packet) => (nodeIds.includes(to) && hasEntries(packet) ? 1_500 : 1);
  },
  'cannot send to other nodes': (cluster, nodeIds) => {
    for (const id of nodeIds) for (const other of cluster.processes.keys()) cluster.cutOneWay(id, other);
  },
  'is frozen': (cluster, nodeIds) => {
    for (const id of nodeIds) cluster.pause(id);
  },
} satisfies Record<string, Sickness>;

/** All connections lead to the node that `choose` returns. */
const balancer = (choose: () => string): ClientRoute => ({
  endpoints: ['balancer:7400'],
  through: (dial) => (options) => dial({ ...options, endpoint: `${choose()}:7400` }),
});

const fillDisk = (cluster: SimulatedCluster, nodeId: string) =>
  Object.assign(cluster.disks.get(nodeId) ?? {}, { bytesFree: 1024 * 1024 });

describe.each(Object.entries(sicknesses))('if a follower %s', (_, sicken) => {
  it('the first call of its client takes less than a second', () => {
    const { cluster } = readyCluster();
    const { client, home } = atFollower(cluster);

    sicken(cluster, [home]);
    const times = Array.from({ length: 5 }, () => pairMs(cluster, client));

    expect(Math.max(...times)).toBeLessThan(1_000);
    expect([client.node() === home, holders([client])]).toEqual([false, 1]);
  });

  it('clients with the shortest TTL keep their locks', () => {
    const { cluster, followers } = readyCluster();
    const clients = Array.from({ length: 9 }, (_, at) => clientAt(cluster, `client-${at}`, {}, 1_000));
    cluster.time.advance(1_000);
    const [affected] = countsAt(clients, [followers[0]]);

    sicken(cluster, [followers[0]]);
    cluster.time.advance(4_000);

    expect([affected !== 0, holders(clients)]).toEqual([true, 9]);
  });
});

describe('a client', () => {
  it('leaves a node that confirms reads but forwards no heartbeats, and logs what it has measured', () => {
    const lines: object[] = [];
    const info = (fields: object, text: string) => text.includes('leaves a sick node') && lines.push(fields);
    const { cluster } = readyCluster({ logger: { ...silentLogger, info } });
    const { client, home } = atFollower(cluster);

    cluster.arrivals = (from, _to, packet) => (from === home && packet?.kind === 'forward' ? [] : [1]);
    cluster.time.advance(12_000);

    const reason = expect.stringMatching(/^a heartbeat has waited there for 2\d{3} ms, and a read .* took \d ms$/);
    expect([holders([client]), lines]).toMatchObject([1, [{ from: home, to: client.node(), reason }]]);
  });

  // Such a node often passes a few comparisons in a row by luck, so one pattern of losses would not show that many are needed.
  const seeds = Array.from({ length: 10 }, (_, at) => at + 1);

  it.each(seeds)(
    'does not return to a home that still loses packets, and returns when it has recovered (seed %i)',
    (seed) => {
      const { cluster } = readyCluster();
      const { client, home, visited } = atFollower(cluster);
      const stream = new RandomStream(seed, 'loss');
      // Only on the way to clients, and so rarely that most comparisons see nothing of it.
      cluster.linkMs = (from, to) => (from === home && !three.includes(to) && stream.chance(0.4) ? 600 : 1);
      cluster.time.advance(120_000);
      const whileSick = [...visited];

      cluster.linkMs = () => 1;
      cluster.time.until(() => client.node() === home, 150_000, 'it returns');

      expect([whileSick.length > 0, whileSick.includes(home)]).toEqual([true, false]);
    },
  );

  it('that is busy does not follow leadership to a node that it has found sick', () => {
    const { cluster, leader } = readyCluster();
    const { client, home, visited } = atFollower(cluster);
    sicknesses['gets its entries late'](cluster, [home]);
    pairMs(cluster, client);
    cluster.linkMs = () => 1;
    cluster.time.advance(3_000);
    const { term } = cluster.runtime(leader).status();
    cluster.runtime(leader).administer({ kind: 'transfer', term, to: home }, () => undefined);
    cluster.time.until(() => cluster.leader() === home, 5_000, 'its home leads');

    for (let at = 0; at < 20; at += 1) pairMs(cluster, client);
    cluster.time.advance(12_000);

    expect(visited).not.toContain(home);
  });

  it('stops returning to a home that keeps crashing', () => {
    const { cluster } = readyCluster();
    const { home, visited } = atFollower(cluster);

    for (let crash = 0; crash < 5; crash += 1) {
      cluster.kill(home);
      cluster.start(home);
      cluster.time.advance(14_000);
    }

    expect(visited.filter((id) => id === home).length).toBeLessThan(3);
  });

  it('leaves a spare link that it has fallen back on, if that node is far behind', () => {
    const { cluster, leader } = readyCluster();
    const client = fleetAt(cluster, 9).find(({ node }) => node() === leader) as Client;
    const spare = client.spare();
    sicknesses['gets its entries late'](cluster, [spare]);
    cluster.breakStreams(leader);
    cluster.time.until(() => client.node() === spare, 100, 'the spare link serves');

    expect(pairMs(cluster, client)).toBeLessThan(1_000);
  });

  it('without a spare link leaves a crowded node whose answers take two seconds', () => {
    const cluster = new SimulatedCluster(three);
    cluster.loadLimits = { spreadMsPerClient: 1_000 };
    cluster.startAll();
    cluster.untilReady();
    const [home] = cluster.followers();
    const client = clientAt(cluster, 'client', { endpoints: [`${home}:7400`] });
    cluster.time.advance(100);

    cluster.linkMs = (from, to) => (from === home && to === 'client' ? 2_000 : 1);
    for (let at = 0; at < 5; at += 1) pairMs(cluster, client);

    expect([client.node() === home, holders([client])]).toEqual([false, 1]);
  });

  it('replaces a spare link to a sick node when a healthy one is back', () => {
    const { cluster, followers } = readyCluster();
    const { client, home } = atFollower(cluster);
    cluster.linkMs = (from, to) => (from === home && !three.includes(to) ? 600 : 1);
    const other = followers.find((id) => id !== home) ?? '';
    cluster.kill(other);
    cluster.time.until(() => client.spare() === home, 15_000, 'only the sick node is left');
    cluster.time.advance(3_000);

    cluster.start(other);
    cluster.time.advance(15_000);

    expect(client.open()).not.toContain(home);
  });

  it('trusts a spare link again whose node has recovered, although that is not its home', () => {
    const { cluster, leader, followers } = readyCluster();
    const [former, other] = followers;
    cluster.kill(other);
    const clients = fleetAt(cluster, 6, { endpoints: [`${former}:7400`] });
    cluster.linkMs = (from, to) => (from === former && !three.includes(to) ? 600 : 1);
    cluster.time.advance(3_000);
    cluster.linkMs = () => 1;
    cluster.time.advance(45_000);
    const [atLeader] = countsAt(clients, [leader]);

    // Without a quorum, no read is confirmed.
    cluster.kill(leader);
    cluster.time.advance(10);

    expect([atLeader !== 0, ...countsAt(clients, [former])]).toEqual([true, 6]);
  });

  it.each([
    ['accepts', {}],
    ['refuses', { through: refusingSessions }],
  ])(
    'keeps its lock and blames no node after a stall of both links, if the spare one recovers first and %s its session',
    (_, route) => {
      const lines: string[] = [];
      const { cluster } = readyCluster({ logger: { ...silentLogger, info: (_fields, text) => lines.push(text) } });
      const { client, home } = atFollower(cluster, route);
      const sent = (kind: string) => client.dials.map((dial) => dial.sent.filter((each) => each === kind).length);
      cluster.time.advance(500);
      const endsAt = cluster.time.now + 4_800;

      cluster.linkMs = (from, to) =>
        three.includes(to) ? 1 : Math.max(1, endsAt + (from === home ? 100 : 0) - cluster.time.now);
      cluster.time.advance(7_000);

      expect([sent('attach').includes(1), holders([client])]).toEqual([true, 1]);
      expect(lines).not.toContain('this client leaves a sick node');
    },
  );

  it('keeps its locks if both of its nodes are observers that are cut off from the only voter', () => {
    const cluster = new SimulatedCluster(['a']);
    const nodeIds = ['b', 'c'];
    cluster.startAll();
    cluster.untilReady();
    for (const id of nodeIds) cluster.join(id);
    cluster.time.advance(1_000);
    cluster.runtime('a').administer({ kind: 'add', nodeIds, role: 'observer' }, () => undefined);
    cluster.time.until(() => nodeIds.every((id) => cluster.runtime(id).isReady), 20_000, 'the observers serve');
    const clients = fleetAt(cluster, 9, { endpoints: three.map((id) => `${id}:7400`) });
    const isAffected = clients.some(({ open }) => !open().includes('a'));

    cluster.isolate('a');
    cluster.time.advance(12_000);

    expect([isAffected, holders(clients)]).toEqual([true, 9]);
  });

  it('goes to the leader if both of its nodes are among two of five that get no entries', () => {
    const cluster = new SimulatedCluster([...three, 'd', 'e']);
    cluster.startAll();
    const leader = cluster.untilReady();
    const client = fleetAt(cluster, 6).find(({ open }) => !open().includes(leader)) as Client;

    for (const id of client.open()) cluster.cutOneWay(leader, id, 'log');
    const holds = ask(client.pool, [plain('late')]);
    cluster.time.until(() => holds.length > 0, 8_000, 'the grant');

    expect([client.node(), holders([client])]).toEqual([leader, 1]);
  });

  it('keeps its locks if both of its nodes are among the sick two of five', () => {
    const cluster = new SimulatedCluster([...three, 'd', 'e']);
    cluster.startAll();
    const leader = cluster.untilReady();
    const client = fleetAt(cluster, 6).find(({ open }) => !open().includes(leader)) as Client;

    sicknesses['cannot send to other nodes'](cluster, client.open());
    cluster.time.advance(12_000);

    expect(holders([client])).toBe(1);
  });
});

describe('a cluster that is slow as a whole causes no moves and no connections', () => {
  const disks =
    (ms: () => number): Sickness =>
    (cluster) => {
      cluster.writeMs = ms;
    };
  const stream = new RandomStream(1, 'slowness');

  it.each([
    ['writes of 400 ms', disks(() => 400)],
    ['writes of up to 900 ms', disks(() => stream.between(100, 900))],
    ['writes of 1,500 ms', disks(() => 1_500)],
    ['delays of 150 ms', delay(() => 150)],
    ['delays of up to 300 ms', delay(() => stream.between(1, 300))],
  ])('with %s', (_, slowDown) => {
    const { cluster } = readyCluster();
    const clients = fleetAt(cluster, 9);
    const placement = () => [clients.map(({ node }) => node()), dialsOf(clients).length];
    const before = placement();

    slowDown(cluster, three);
    for (const client of [...clients, ...clients]) pairMs(cluster, client);

    expect(placement()).toEqual(before);
  });

  it.each([90, 400, 1_500])('with writes of %i ms, which make a busy client at the leader slow', (writeMs) => {
    const { cluster, leader } = readyCluster();
    const clients = fleetAt(cluster, 3);
    const keepBusy = (client: Client, name: string): void => {
      client.pool.acquire(acquireParams(plain(name)), (outcome) => {
        if (outcome.kind === 'granted') outcome.hold.release(() => cluster.time.at(400, () => keepBusy(client, name)));
      });
    };
    for (const [at, client] of clients.entries()) keepBusy(client, `busy/${at}`);
    cluster.time.advance(20_000);
    const dials = dialsOf(clients).length;

    cluster.writeMs = () => writeMs;
    cluster.time.advance(90_000);

    expect([clients.map(({ node }) => node()), dialsOf(clients).length]).toEqual([[leader, leader, leader], dials]);
  });
});

it('late results behind a balancer that always chooses the same node cause only a few connections', () => {
  const { cluster, followers } = readyCluster();
  const client = clientAt(
    cluster,
    'client',
    balancer(() => followers[0]),
  );
  cluster.time.advance(100);

  cluster.writeMs = () => 400;
  for (let at = 0; at < 20; at += 1) pairMs(cluster, client);

  expect(client.dials.filter(({ endpoint }) => endpoint === 'balancer:7400').length).toBeLessThan(12);
});

it('a client that has used up its dials in one slow period dials at once in the next', () => {
  const { cluster, followers } = readyCluster();
  const client = clientAt(
    cluster,
    'client',
    balancer(() => followers[0]),
  );
  const { writeMs } = cluster;
  cluster.writeMs = () => 400;
  for (let at = 0; at < 20; at += 1) pairMs(cluster, client);
  cluster.writeMs = writeMs;
  cluster.time.advance(61_000);
  const before = client.dials.length;

  cluster.writeMs = () => 400;
  for (let at = 0; at < 2; at += 1) pairMs(cluster, client);

  expect(client.dials.length - before).toBeGreaterThanOrEqual(4);
});

it('a long election in a cluster of three causes no connections', () => {
  const { cluster } = readyCluster();
  const clients = fleetAt(cluster, 6);

  for (const id of three) cluster.isolate(id);
  cluster.time.advance(8_000);

  expect(dialsOf(clients)).toHaveLength(12);
});

describe('a node with too little disk space', () => {
  it.each(['all nodes', 'only that node'])('refuses no new client that is given %s', (given) => {
    const { cluster, followers } = readyCluster();
    fillDisk(cluster, followers[0]);
    const route = given === 'all nodes' ? {} : { endpoints: [`${followers[0]}:7400`] };

    const first = Array.from({ length: 9 }, (_, at) => {
      const { gateway, node } = clientAt(cluster, `client-${at}`, route);
      cluster.time.until(() => gateway.isConnected, 200, 'it connects');
      return [node() === followers[0], gateway.refusal()];
    });

    expect(first).toEqual(first.map(() => [false, undefined]));
  });

  it('refuses no call of a client that is about to leave it', () => {
    const { cluster } = readyCluster();
    const { client, home } = atFollower(cluster);

    fillDisk(cluster, home);
    cluster.time.until(() => client.node() !== home || client.gateway.refusal() !== undefined, 2_000, 'it reacts');

    expect(client.gateway.refusal()).toBeUndefined();
  });

  it('is named as the reason for the delay of a call, for as long as it holds that up as the leader', () => {
    const { cluster, leader } = readyCluster();
    const { client } = atFollower(cluster);
    for (const id of three) fillDisk(cluster, id);

    const holds = ask(client.pool, [plain('held up')]);
    cluster.time.advance(2_500);
    const reason = client.gateway.delay?.text;
    for (const disk of cluster.disks.values()) disk.bytesFree = undefined;
    cluster.time.advance(10_000);

    expect(reason).toContain(`free space on node ${leader}`);
    expect([holds.length, client.gateway.delay]).toEqual([1, undefined]);
  });

  it('refuses a client that may not move', () => {
    const { cluster } = readyCluster();
    const { client, home } = atFollower(cluster);
    client.gateway.administer({ kind: 'add', nodeIds: ['d'], role: 'voter' }, () => undefined);

    fillDisk(cluster, home);
    cluster.time.advance(2_500);

    expect(client.gateway.refusal()?.code).toBe('LIMIT_EXCEEDED');
  });

  it('refuses a new client behind a balancer at once if all others are full as well', () => {
    const { cluster } = readyCluster();
    for (const id of three) fillDisk(cluster, id);
    let turn = 0;

    const { gateway } = clientAt(cluster, 'new', {
      ...balancer(() => three[turn++ % 3] ?? ''),
      endpoints: ['w:1', 'x:1', 'y:1', 'z:1'],
    });
    cluster.time.until(() => gateway.isConnected, 500, 'it connects');

    expect(gateway.refusal()?.code).toBe('LIMIT_EXCEEDED');
  });

  it('does not refuse a new client at once only because a balancer has chosen it each time', () => {
    const { cluster, followers } = readyCluster();
    fillDisk(cluster, followers[0]);

    const route = { ...balancer(() => followers[0]), endpoints: ['w:1', 'x:1', 'y:1', 'z:1'] };
    const { gateway, node } = clientAt(cluster, 'new', route);
    cluster.time.until(() => gateway.isConnected, 5_000, 'it connects');

    expect([node(), gateway.refusal()]).toEqual([followers[0], undefined]);
  });

  it('refuses old and new clients if all others are full as well', () => {
    const { cluster } = readyCluster();
    const { client } = atFollower(cluster);
    for (const id of three) fillDisk(cluster, id);
    cluster.time.advance(2_000);

    const { gateway } = clientAt(cluster, 'new');
    cluster.time.until(() => gateway.isConnected, 500, 'it connects');

    expect([client.gateway.refusal()?.code, gateway.refusal()?.code]).toEqual(['LIMIT_EXCEEDED', 'LIMIT_EXCEEDED']);
  });
});

it('a client that had to leave its node moves on if the next one attaches no session', () => {
  const { cluster } = readyCluster();
  let isArmed = false;
  let stuck: string | undefined;
  // The first node that is about to attach a session sends no results from then on.
  const through =
    (dial: Dial): Dial =>
    (options) => {
      const receive: typeof options.handlers.receive = (frame) => {
        const bodies = (messagesOf(frame) ?? []).filter((body) => {
          const { kind } = parseServerMessage(body);
          if (isArmed && kind === 'attached') stuck ??= options.endpoint;
          return options.endpoint !== stuck || kind === 'pong' || kind === 'cluster';
        });
        if (bodies.length > 0) options.handlers.receive(bodies);
      };
      return dial({ ...options, handlers: { ...options.handlers, receive } });
    };
  const { client, home, visited } = atFollower(cluster, { through });
  const [hold] = holdsOf(cluster, client.pool, [plain('kept')]);
  isArmed = true;

  cluster.pause(home ?? '');
  cluster.time.advance(12_000);

  expect([new Set(visited).size, hold?.isHeld]).toEqual([2, true]);
});

describe('at a crowded node', () => {
  function crowdedFollower() {
    const { cluster, followers } = readyCluster();
    fleetAt(cluster, 300);
    cluster.time.advance(10_000);
    return { cluster, nodeId: followers[0], route: { endpoints: [`${followers[0]}:7400`] } };
  }

  it('a client that arrives alone leaves at once if the node is sick', () => {
    const { cluster, nodeId, route } = crowdedFollower();
    const client = clientAt(cluster, 'new', route);
    cluster.time.advance(50);

    sicknesses['gets its entries late'](cluster, [nodeId]);

    expect(pairMs(cluster, client)).toBeLessThan(1_000);
  });

  it('a client that has just come home leaves again during its first pair if the node is sick', () => {
    const cluster = new SimulatedCluster(three);
    cluster.loadLimits = { spreadMsPerClient: 2_500 };
    cluster.startAll();
    const leader = cluster.untilReady();
    const client = clientAt(cluster, 'client', { endpoints: [`${leader}:7400`] });
    cluster.time.until(() => cluster.followers().includes(client.node()), 30_000, 'the client has gone home');
    const home = client.node();

    cluster.linkMs = (from, to) => (from === home && to === 'client' ? 1_400 : 1);

    expect(pairMs(cluster, client)).toBeLessThan(2 * 1_400);
    expect([client.node() === home, holders([client])]).toEqual([false, 1]);
  });

  it('only 16 clients of a burst are exempt from the longer waits of the crowd, and not for long', () => {
    const { cluster, route } = crowdedFollower();
    const burst = Array.from({ length: 40 }, (_, at) => clientAt(cluster, `new-${at}`, route));
    const exempt = () => burst.filter(({ gateway }) => !gateway.isCrowded).length;

    cluster.time.advance(100);
    const atFirst = exempt();
    cluster.time.advance(8_000);

    expect([atFirst, exempt()]).toEqual([16, 0]);
  });
});
