import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, three } from '../client.ts';

const hourMs = 3_600_000;

/** Node a leads. */
function start({ ids = three } = {}) {
  const cluster = new SimulatedCluster(ids);
  const { arrivals } = cluster;
  const withoutEntries = new Set<string>();
  cluster.arrivals = (from, to, packet) => {
    const message = packet?.kind === 'raft' ? packet.message : undefined;
    const isDropped = message?.kind === 'append' && message.entries.length > 0 && withoutEntries.has(to);
    return isDropped || (message?.kind === 'pre-vote' && from !== 'a') ? [] : arrivals(from, to, packet);
  };
  cluster.startAll();
  expect(cluster.untilReady()).toBe('a');
  const client = openOn(cluster, 'a', 1, { isHome: false, ttlMs: hourMs });
  cluster.time.advance(1_000);
  const log: string[] = [];
  cluster.logged = (id, text) => log.push(`${id}: ${text}`);
  return { cluster, client, withoutEntries, log };
}

/** `yes`, or the reason. */
function canStop(cluster: SimulatedCluster, nodeId: string): string | undefined {
  let answer: string | undefined;
  cluster.runtime(nodeId).canStop((outcome) => {
    answer = outcome.ok ? 'yes' : outcome.failure.text;
  });
  cluster.time.until(() => answer !== undefined, 6_000, 'the answer');
  return answer;
}

const faultsAt = (cluster: SimulatedCluster, nodeId: string): readonly string[] =>
  cluster
    .runtime(nodeId)
    .status()
    .members.flatMap(({ id, fault }) => (fault === undefined ? [] : [`${id} ${fault}`]));

const spareVoters = (cluster: SimulatedCluster): number | undefined =>
  cluster.runtime('a').figures().member?.cluster.spareVoters;

describe('a follower that gets heartbeats but no entries', () => {
  it('does not work until it has them', () => {
    const { cluster, client, withoutEntries, log } = start();
    withoutEntries.add('b');
    grantedTo(cluster, client, 'x');
    cluster.time.advance(8_000);

    expect(three.map((id) => cluster.runtime(id).isBehind)).toEqual([false, true, false]);
    for (const id of ['a', 'b']) expect(faultsAt(cluster, id)).toEqual(['b does not store new entries in time']);
    expect(spareVoters(cluster)).toBe(0);
    expect(log).toContain('a: voter b does not work: it does not store new entries in time');

    withoutEntries.clear();
    cluster.time.advance(1_000);
    expect(cluster.runtime('b').isBehind).toBe(false);
    expect(spareVoters(cluster)).toBe(1);
    expect(log).toContain('a: voter b works again');
  });
});

it.each([
  ['idle', 1, 300],
  ['busy', 1, 1],
  ['slow as a whole', 950, 1],
])('all voters work in a cluster that is %s', (_, writeMs, stepsPerLock) => {
  const { cluster, client, log } = start();
  for (const id of three) cluster.diskMs.set(id, writeMs);

  for (let step = 0; step < 700; step += 1) {
    if (step % stepsPerLock === 0) client.acquire(`lock-${step}`);
    cluster.time.advance(50);
    expect(three.flatMap((id) => faultsAt(cluster, id))).toEqual([]);
  }

  expect(log.filter((line) => /committed|does not work/.test(line))).toEqual([]);
  expect(canStop(cluster, 'b')).toBe('yes');
});

it('all nodes stay ready while disks that all exceed diskStallTimeout still commit', () => {
  const { cluster, client } = start();
  const nodes = three.map((id) => cluster.runtime(id));
  const { commitIndex } = cluster.runtime('a').status();
  for (const id of three) cluster.diskMs.set(id, 1_500);

  for (let step = 0; step < 700; step += 1) {
    client.acquire(`lock-${step}`);
    cluster.time.advance(50);
    expect(nodes.map((node) => node.isConnected && !node.isBehind)).toEqual([true, true, true]);
    expect(three.flatMap((id) => faultsAt(cluster, id))).toEqual([]);
  }

  expect(cluster.runtime('a').status().commitIndex).toBeGreaterThan(commitIndex + 10);
});

it('a voter does not work once a write has taken an election timeout more than diskStallTimeout', () => {
  const { cluster, client } = start();
  cluster.diskMs.set('b', hourMs);
  grantedTo(cluster, client, 'x');
  cluster.time.advance(2_100);

  expect(faultsAt(cluster, 'b')).toEqual([expect.stringContaining('b waits for its disk')]);
});

describe('the log says why nothing is committed', () => {
  it('if the disks of the followers hang, and says when that is over', () => {
    const { cluster, client, log } = start();
    for (const id of ['b', 'c']) cluster.diskMs.set(id, 10_000);
    client.acquire('x');
    cluster.time.advance(5_000);
    cluster.diskMs.clear();
    cluster.time.advance(10_000);

    expect(log.filter((line) => line.includes('committed'))).toEqual([
      'a: nothing can be committed: b does not store new entries in time; c does not store new entries in time',
      'a: entries can be committed again',
    ]);
  });

  it('if the majority is down', () => {
    const { cluster, log } = start();
    for (const id of ['a', 'c']) cluster.kill(id);
    cluster.time.advance(7_000);

    expect(log).toContain(
      'b: nothing can be committed: this node knows no leader, and may itself be cut off; a is not connected; c is not connected',
    );
  });

  it('if the disk of the only node hangs', () => {
    const { cluster, client, log } = start({ ids: ['a'] });
    cluster.diskMs.set('a', hourMs);
    client.acquire('x');
    cluster.time.advance(7_000);

    expect(log).toContainEqual(expect.stringMatching(/nothing can be committed: .*a waits for its disk/));
  });
});

describe('the question whether a node can stop', () => {
  it('gets a yes and reserves nothing', () => {
    const { cluster } = start();

    expect(['a', 'b', 'a'].map((id) => canStop(cluster, id))).toEqual(['yes', 'yes', 'yes']);
  });

  type Situation = ReturnType<typeof start>;

  it.each<[string, (situation: Situation) => unknown]>([
    ['has died', ({ cluster }) => cluster.kill('c')],
    ['was paused', ({ cluster }) => cluster.pause('c')],
    ['was cut off', ({ cluster }) => cluster.isolate('c')],
    ['began to stop', ({ cluster }) => cluster.runtime('c').retire()],
    ['got a hanging disk', ({ cluster }) => cluster.diskMs.set('c', hourMs)],
    ['ceased to get entries', ({ withoutEntries }) => withoutEntries.add('c')],
  ])('names a voter of an idle cluster that %s a moment ago', (_, harm) => {
    for (const asked of ['a', 'b']) {
      const situation = start();
      harm(situation);

      expect(canStop(situation.cluster, asked)).toMatch(/are not a majority: c [^;]+$/);
    }
  });

  it('gets a no for the leader if the other disks are too slow for an election, and a yes for a follower', () => {
    const answersAt = (ms: number): readonly (string | undefined)[] =>
      ['a', 'b'].map((asked) => {
        const { cluster } = start();
        for (const id of three) cluster.diskMs.set(id, ms);
        return canStop(cluster, asked);
      });

    expect(answersAt(700)).toEqual(['yes', 'yes']);
    expect(answersAt(1_100)).toEqual([expect.stringContaining('b does not store new entries in time'), 'yes']);
  });

  it('gets a yes for the voter that does not work', () => {
    const { cluster } = start();
    cluster.diskMs.set('c', hourMs);

    expect(canStop(cluster, 'c')).toBe('yes');
  });

  it('counts on no leader that is stopping', () => {
    const { cluster } = start();
    cluster.runtime('a').retire();

    expect(canStop(cluster, 'b')).toContain('a is stopping');
  });

  it('allows two of five voters to be away, but not three', () => {
    const { cluster } = start({ ids: [...three, 'd', 'e'] });
    cluster.kill('e');
    expect(canStop(cluster, 'd')).toBe('yes');

    cluster.kill('d');
    expect(canStop(cluster, 'c')).toContain('d is not connected; e is not connected');
  });

  it('gets a no for a leader whose followers do not reach each other', () => {
    const { cluster } = start();
    cluster.cut('b', 'c', 'dial');
    cluster.breakLink('b', 'c');
    cluster.breakLink('c', 'b');
    cluster.time.advance(1_000);

    expect(canStop(cluster, 'a')).toContain('no other voter could lead');
    expect(canStop(cluster, 'b')).toBe('yes');
  });

  it('gets a no from the only voter, and from a node without a leader', () => {
    expect(canStop(start({ ids: ['a'] }).cluster, 'a')).toContain('the cluster has too few voters');

    const { cluster } = start();
    for (const id of ['a', 'c']) cluster.kill(id);
    cluster.time.advance(3_000);
    expect(canStop(cluster, 'b')).toContain('a is not connected; c is not connected');
  });
});
