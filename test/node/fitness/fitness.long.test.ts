import { describe, expect, it } from 'vitest';
import { RandomStream, SimulatedCluster } from '../../../src/testing/index.ts';
import { openOn, three } from '../client.ts';
import { ask, clusterWith, observe } from '../member-cluster.ts';
import { holdsOf, plain, poolAt } from '../pools.ts';

type Sicken = (cluster: SimulatedCluster, nodeIds: readonly string[]) => void;

function every(cluster: SimulatedCluster, ms: number, run: () => void): void {
  cluster.time.at(ms, () => {
    run();
    every(cluster, ms, run);
  });
}

function block(cluster: SimulatedCluster, nodeId: string, ms: number): void {
  cluster.pause(nodeId);
  cluster.time.at(ms, () => cluster.resume(nodeId));
}

const fullDisk: Sicken = (cluster, ids) => {
  for (const id of ids) Object.assign(cluster.disks.get(id) ?? {}, { bytesFree: 3 * 2 ** 20 });
};
const slowDisk =
  (ms: number): Sicken =>
  (cluster, ids) => {
    for (const id of ids) cluster.diskMs.set(id, ms);
  };
const blockedLoop: Sicken = (cluster, ids) => {
  for (const [at, id] of ids.entries()) every(cluster, 400 + 13 * at, () => block(cluster, id, 300));
};
const slowLinks: Sicken = (cluster, ids) => {
  cluster.linkMs = (from, to) => (ids.includes(from) || ids.includes(to) ? 150 : 1);
};

const sicknesses: [string, Sicken, RegExp][] = [
  ['a full disk', fullDisk, /too little disk space \(3 MiB free\)/],
  ['a slow disk', slowDisk(400), /slow disk \(writes take \d+ ms/],
  ['a disk that stalls in each write', slowDisk(1_400), /slow disk \(writes take \d+ ms|waits for its disk/],
  ['a blocked loop', blockedLoop, /event loop \(\d+ ms late/],
  ['slow links', slowLinks, /a majority takes [23]00 ms or more/],
];

/** A cluster that `a` leads, and in which something is written all the time. */
function busyCluster({ nodeIds = three, avoiding = [] as readonly string[] } = {}) {
  const cluster = new SimulatedCluster(nodeIds);
  for (const id of avoiding) cluster.avoidingLeadership.add(id);
  cluster.startAll();
  cluster.untilReady();
  cluster.time.advance(3_000);
  const termNow = () => Math.max(...nodeIds.map((id) => cluster.runtime(id).status().term));
  ask(cluster, { kind: 'transfer', term: termNow(), to: 'a' });
  cluster.time.advance(1_000);
  expect(cluster.leader()).toBe('a');
  const client = openOn(cluster, 'c', 1, { ttlMs: 3_600_000, isHome: false });
  every(cluster, 300, () => client.release('none', 1));
  const transfers: string[] = [];
  cluster.logged = (_, text) => void (text.includes('hands leadership to') && transfers.push(text));
  const first = termNow();
  return { cluster, client, transfers, termNow, elections: () => termNow() - first };
}

describe.each(sicknesses)('with %s', (_, sicken, reason) => {
  it('a leader hands on within six seconds, once, and its log and status say why', () => {
    const { cluster, transfers, elections } = busyCluster();

    sicken(cluster, ['a']);
    cluster.time.advance(6_000);
    const successor = cluster.leader();
    cluster.time.advance(20_000);

    expect(['b', 'c']).toContain(successor);
    expect([cluster.leader(), elections()]).toEqual([successor, 1]);
    expect(transfers.at(-1)).toMatch(reason);
    const statuses = three.map((id) => cluster.runtime(id).status().sickness);
    expect(statuses).toEqual([expect.stringMatching(reason), undefined, undefined]);
  });

  it('at all nodes, leadership stays', () => {
    const { cluster, transfers, elections } = busyCluster();

    sicken(cluster, three);
    cluster.time.advance(30_000);

    expect([transfers, elections()]).toEqual([[], 0]);
  });

  it('a leader hands on to a healthy node that avoids leadership, which keeps it', () => {
    const { cluster, elections } = busyCluster({ avoiding: ['b', 'c'] });

    sicken(cluster, ['a']);
    cluster.time.advance(20_000);

    expect(['b', 'c']).toContain(cluster.leader());
    expect(elections()).toBe(1);
  });

  it('a follower causes no election, is refused as a successor, and is passed over by a leader that stops', () => {
    const { cluster, termNow, elections } = busyCluster({ avoiding: ['c'] });
    sicken(cluster, ['b']);
    cluster.time.advance(10_000);

    expect(ask(cluster, { kind: 'transfer', term: termNow(), to: 'b' }).ok).toBe(false);
    expect(elections()).toBe(0);
    cluster.stop('a', 5_000, () => {});
    cluster.time.advance(400);

    expect([cluster.leader(), elections()]).toEqual(['c', 1]);
  });
});

describe('a leader', () => {
  it('that is unfit wins an election that no other node can win, and then hands on', () => {
    const { cluster, transfers } = busyCluster();
    fullDisk(cluster, ['b']);
    cluster.cut('a', 'c');
    openOn(cluster, 'a', 2);

    cluster.kill('a');
    cluster.time.advance(5_000);

    expect(cluster.leader()).toBe('c');
    expect(transfers).toEqual([expect.stringContaining('to c, because it has too little disk space')]);
  });

  it('with a full disk goes on looking, and takes a slow voter that has room', () => {
    const { cluster } = busyCluster();
    fullDisk(cluster, three);
    cluster.diskMs.set('b', 400);
    cluster.time.advance(20_000);

    Object.assign(cluster.disks.get('b') ?? {}, { bytesFree: undefined });
    cluster.time.advance(3_000);

    expect(cluster.leader()).toBe('b');
  });

  it('that stops votes for its successor before it ends', () => {
    const { cluster } = busyCluster();
    cluster.diskMs.set('a', 50).set('b', 60_000);
    cluster.time.advance(2_000);

    cluster.stop('a', 5_000, () => {});
    cluster.time.advance(200);

    expect(cluster.leader()).toBe('c');
  });

  it('that stops takes a voter that avoids leadership, if the other one has just fallen silent', () => {
    const { cluster } = busyCluster({ avoiding: ['c'] });
    cluster.pause('b');
    const lines: string[] = [];
    cluster.logged = (_, text) => void lines.push(text);

    cluster.stop('a', 5_000, () => {});
    cluster.time.advance(400);

    expect(cluster.leader()).toBe('c');
    expect(lines).toContain('this node hands leadership to c, because it is stopping');
  });

  it('with slow links steps down if they let no transfer through', () => {
    const { cluster } = busyCluster();
    slowLinks(cluster, ['a']);
    cluster.arrivals = (from, to, packet) =>
      packet?.kind === 'raft' && packet.message.kind === 'timeout-now' ? [] : [cluster.linkMs(from, to, packet)];

    cluster.time.advance(6_500);

    expect(['b', 'c']).toContain(cluster.leader());
  });

  it('that has stepped down for its slow links campaigns last, and still wins if no other can', () => {
    const { cluster } = busyCluster();
    slowLinks(cluster, ['a']);
    cluster.arrivals = (from, to, packet) => {
      const kind = packet?.kind === 'raft' ? packet.message.kind : undefined;
      return kind === 'timeout-now' || (kind === 'pre-vote' && from !== 'a') ? [] : [cluster.linkMs(from, to, packet)];
    };
    const role = () => cluster.runtime('a').status().role;
    cluster.time.until(() => role() === 'follower', 6_000, 'it steps down');

    cluster.time.advance(2_900);

    expect(role()).toBe('follower');
    cluster.time.until(() => role() === 'leader', 3_000, 'it wins');
  });

  it('that has lost its quorum campaigns last, unless a follower is dead', () => {
    const firstCampaignMs = (before: (cluster: SimulatedCluster) => void) => {
      const { cluster } = busyCluster();
      const role = () => cluster.runtime('a').status().role;
      before(cluster);
      for (const id of ['b', 'c']) cluster.cut('a', id);
      cluster.time.until(() => role() === 'follower', 2_000, 'it steps down');
      const since = cluster.time.now;
      cluster.time.until(() => role() !== 'follower', 5_000, 'it campaigns');
      return cluster.time.now - since;
    };
    const longSilent = (cluster: SimulatedCluster) => {
      cluster.pause('b');
      cluster.time.advance(10_000);
    };
    const justKilled = (cluster: SimulatedCluster) => {
      cluster.kill('b');
      cluster.time.advance(500);
    };

    expect(firstCampaignMs(() => undefined)).toBeGreaterThanOrEqual(3_000);
    expect(firstCampaignMs(longSilent)).toBeLessThanOrEqual(2_100);
    expect(firstCampaignMs(justKilled)).toBeLessThanOrEqual(2_100);
  });

  it.each([3, 4, 5, 20])('stays if all round trips grow to 1.4 s, within %i times 700 ms', (slowness) => {
    const { cluster, elections } = busyCluster();
    const onset = cluster.time.now;

    cluster.linkMs = () => Math.min(700, (cluster.time.now - onset) / slowness);
    cluster.time.advance(30_000);

    expect([cluster.leader(), elections()]).toEqual(['a', 0]);
  });

  it('that avoids leadership does not hand it back to a node that is slow only while it leads', () => {
    const { cluster, elections } = busyCluster({ avoiding: ['b', 'c'] });

    every(cluster, 400, () => cluster.leader() === 'a' && block(cluster, 'a', 300));
    cluster.time.advance(40_000);

    expect(elections()).toBe(1);
  });

  it('does not get leadership back within a minute, if leading itself slows the links', () => {
    const { cluster, elections } = busyCluster();

    every(cluster, 200, () => slowLinks(cluster, [cluster.leader() ?? '']));
    cluster.time.advance(50_000);

    expect(elections()).toBe(2);
  });

  it('that stops hands on at once even if no voter is fit', () => {
    const { cluster, transfers } = busyCluster();
    fullDisk(cluster, ['b', 'c']);

    cluster.stop('a', 5_000, () => {});
    cluster.time.advance(30);

    expect(['b', 'c']).toContain(cluster.leader());
    expect(transfers).toEqual([expect.stringContaining('to any voter')]);
  });

  it('that stops passes over a voter that is stopping too', () => {
    const { cluster } = busyCluster();
    cluster.retire('b', 5_000);

    cluster.stop('a', 5_000, () => {});
    cluster.time.advance(30);

    expect(cluster.leader()).toBe('c');
  });

  it('with little to do hands on if its loop is blocked right after that of its predecessor', () => {
    const { cluster, elections } = busyCluster();
    let sick = 'a';
    every(cluster, 400, () => block(cluster, sick, 300));
    cluster.time.until(() => (cluster.leader() ?? 'a') !== 'a', 6_000, 'the first transfer');

    sick = cluster.leader() ?? '';
    cluster.time.advance(10_000);

    expect(three.filter((id) => id !== sick)).toContain(cluster.leader());
    expect(elections()).toBe(2);
  });

  it('hands on only once if the load of leading blocks the loop', () => {
    const { cluster, elections } = busyCluster();
    const clients = Array.from({ length: 60 }, (_, at) => openOn(cluster, 'a', at + 2, { isHome: false }));
    let counter = 0;
    every(cluster, 100, () => {
      counter += 1;
      for (const client of clients) client.beat(counter);
    });

    every(cluster, 400, () => block(cluster, cluster.leader() ?? 'a', 300));
    cluster.time.advance(60_000);

    expect(elections()).toBe(1);
  });

  it('hands on at most once in three minutes if all disks are erratic', () => {
    const { cluster, transfers } = busyCluster();
    const random = new RandomStream(1, 'disks');

    cluster.writeMs = () => Math.min(900, random.exponential(250));
    cluster.time.advance(180_000);

    expect(transfers.length).toBeLessThanOrEqual(1);
  });

  it('acknowledges a heartbeat that has arrived during a stall as soon as that ends', () => {
    const { cluster, client, elections } = busyCluster();
    cluster.diskMs.set('a', 1_500);
    cluster.time.until(() => cluster.runtime('a').writeMs > 1_200, 5_000, 'the disk stalls');
    cluster.diskMs.delete('a');

    client.beat(1);
    cluster.time.advance(200);
    const during = [...client.acknowledged];
    cluster.time.advance(400);

    expect([during, client.acknowledged, elections()]).toEqual([[], [1], 0]);
  });

  it('names a follower with slow links in its status, until they recover', () => {
    const { cluster } = busyCluster();
    const named = () =>
      cluster
        .runtime('a')
        .status()
        .members.map(({ sickness }) => sickness);

    slowLinks(cluster, ['b']);
    cluster.time.advance(5_000);
    expect(named()).toEqual([undefined, expect.stringContaining('300 ms'), undefined]);
    slowLinks(cluster, []);
    cluster.time.advance(2_000);

    expect(named()).toEqual([undefined, undefined, undefined]);
  });
});

describe('a broken link between the leader and one follower', () => {
  const cuts: [string, (cluster: SimulatedCluster) => void][] = [
    ['carries nothing', (cluster) => cluster.cut('a', 'b')],
    ['cannot be opened by the leader', (cluster) => cluster.cutOneWay('a', 'b', 'dial')],
    ['cannot be opened by the follower', (cluster) => cluster.cutOneWay('b', 'a', 'dial')],
  ];

  it.each(cuts)('that %s moves leadership to the third node, and costs no lock', (_, cut) => {
    const { cluster, transfers, elections } = busyCluster();
    const [hold] = holdsOf(cluster, poolAt(cluster, 'b'), [plain('x')]);

    cut(cluster);
    cluster.time.advance(40_000);

    expect([hold?.isHeld, cluster.leader(), elections()]).toEqual([true, 'c', 1]);
    expect(transfers).toEqual([expect.stringMatching(/to c, because it has a broken link to b \(.* \d+ ms\)/)]);
  });

  it('moves nothing if the request arrives after that follower has got another leader', () => {
    const { cluster, transfers, termNow } = busyCluster({ nodeIds: ['a', 'b', 'c', 'd', 'e'] });
    const delayed: (() => void)[] = [];
    cluster.arriving = (from, _, packet, deliver) => {
      if (from === 'b' && JSON.stringify(packet ?? '').includes('["transfer"')) delayed.push(deliver);
      else deliver();
    };
    cluster.cut('a', 'b');
    cluster.time.until(() => delayed.length > 0, 10_000, 'the request');
    ask(cluster, { kind: 'transfer', term: termNow(), to: 'c' });
    cluster.time.advance(3_000);
    const term = termNow();

    for (const deliver of delayed) deliver();
    cluster.time.advance(10_000);

    expect([cluster.leader(), termNow()]).toEqual(['c', term]);
    expect(transfers).toEqual([expect.stringContaining('to c, because it was asked to')]);
  });

  it('leaves leadership with a third node that avoids it, once both ends have led', () => {
    const { cluster, elections } = busyCluster({ avoiding: ['c'] });
    const holds = ['a', 'b'].flatMap((id) => holdsOf(cluster, poolAt(cluster, id), [plain(id)]));

    cluster.cut('a', 'b');
    cluster.time.advance(60_000);

    expect([holds.map(({ isHeld }) => isHeld), cluster.leader(), elections()]).toEqual([[true, true], 'c', 3]);
  });

  it('moves leadership for an observer that has never heard of the present leader', () => {
    const cluster = clusterWith(three, ['d']);
    expect(ask(cluster, observe('d')).ok).toBe(true);
    cluster.time.advance(3_000);
    const [unreached = ''] = three.filter((id) => id !== cluster.leader());
    cluster.cut(unreached, 'd');

    const { ok } = ask(cluster, { kind: 'transfer', term: cluster.runtime('d').status().term, to: unreached });
    cluster.time.advance(8_000);

    expect([ok, cluster.leader() === unreached]).toEqual([true, false]);
    expect(cluster.runtime('d').isReady).toBe(true);
  });

  it('and another such link leave leadership with the one node of five that reaches all', () => {
    const { cluster, elections } = busyCluster({ nodeIds: ['a', 'b', 'c', 'd', 'e'] });
    const lines: string[] = [];
    cluster.logged = (_, text) => void (text.includes('does not take over') && lines.push(text));

    cluster.cut('a', 'b');
    cluster.cut('c', 'd');
    cluster.time.advance(70_000);

    expect(cluster.leader()).toBe('e');
    expect(elections()).toBeLessThanOrEqual(4);
    expect(lines[0]).toMatch(/no leader for \d+ ms, and a does not take over: it has recently had a broken link to b/);
  });

  it('moves leadership even to a third node with a slow disk', () => {
    const { cluster, elections } = busyCluster();
    cluster.diskMs.set('c', 400);
    cluster.time.advance(5_000);
    const [hold] = holdsOf(cluster, poolAt(cluster, 'b'), [plain('x')]);

    cluster.cut('a', 'b');
    cluster.time.until(() => cluster.leader() === 'c', 7_000, 'the transfer');
    cluster.time.advance(50_000);

    expect(hold?.isHeld).toBe(true);
    expect(elections()).toBeLessThanOrEqual(3);
  });

  it('costs no lock if it happens to each new leader, ten times in a row', () => {
    const { cluster } = busyCluster();
    const [hold] = holdsOf(cluster, poolAt(cluster, 'b'), [plain('x')]);

    for (let round = 0; round < 10; round += 1) {
      const leader = cluster.leader() ?? '';
      cluster.cut(leader, 'b');
      cluster.time.until(() => (cluster.leader() ?? leader) !== leader, 7_000, 'the transfer');
      cluster.heal();
      cluster.time.advance(2_000);
    }

    expect(hold?.isHeld).toBe(true);
  });

  it('causes one transfer, even if the request reaches one of five voters late', () => {
    const { cluster, elections } = busyCluster({ nodeIds: ['a', 'b', 'c', 'd', 'e'] });
    cluster.linkMs = (from, to) => ([from, to].includes('b') && [from, to].includes('e') ? 60 : 1);

    cluster.cut('a', 'b');
    cluster.time.advance(20_000);

    expect(elections()).toBe(1);
  });

  it('causes no transfer if the third node cannot connect to that follower either', () => {
    const { cluster, elections } = busyCluster();

    for (const id of ['a', 'c']) cluster.cutOneWay(id, 'b', 'dial');
    cluster.time.advance(30_000);

    expect(elections()).toBe(0);
  });

  it('causes no transfer if the other link of that follower is slow', () => {
    const { cluster, elections } = busyCluster();

    slowLinks(cluster, ['b']);
    cluster.cut('a', 'b');
    cluster.time.advance(30_000);

    expect(elections()).toBe(0);
  });
});

it('a follower repeats a heartbeat when its connection to the leader is back', () => {
  const { cluster, client } = busyCluster();

  cluster.breakLink('c', 'a');
  client.beat(1);
  cluster.time.advance(200);

  expect(client.acknowledged).toEqual([1]);
});

it('a follower that can open no connection is not ready, and says why', () => {
  const { cluster } = busyCluster();

  for (const to of ['a', 'c']) cluster.cutOneWay('b', to, 'dial');
  cluster.time.advance(1_500);

  expect(three.map((id) => cluster.runtime(id).isReady)).toEqual([true, false, true]);
  expect(cluster.runtime('b').blockage?.text).toBe('node b cannot connect to the leader a');
  cluster.heal();
  cluster.time.advance(500);
  expect([cluster.runtime('b').isReady, cluster.runtime('b').blockage]).toEqual([true, undefined]);
});
