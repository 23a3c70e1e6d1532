import { describe, expect, it } from 'vitest';
import { type LockView, tokenFloor } from '../../../src/commands/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, three } from '../client.ts';
import { ask } from '../member-cluster.ts';

function clusterOf(ids: readonly string[], afterMs = 0): SimulatedCluster {
  const cluster = new SimulatedCluster(ids);
  cluster.time.advance(afterMs);
  cluster.hasTimedTokens = true;
  cluster.startAll();
  return cluster;
}

const firstToken = (cluster: SimulatedCluster): number => {
  const at = cluster.untilReady();
  return grantedTo(cluster, openOn(cluster, at, 1, { isHome: false, ttlMs: 600_000 }), 'first');
};

describe('the first token of a new cluster', () => {
  it.each([
    ['one node', ['a']],
    ['three nodes', three],
  ])('follows from the time: %s', (_name, ids) => {
    const cluster = clusterOf(ids);
    const before = tokenFloor(cluster.clock(ids[0] ?? '').wall());

    const token = firstToken(cluster);

    expect(token).toBeGreaterThan(before);
    expect(token).toBeLessThanOrEqual(tokenFloor(cluster.clock(ids[0] ?? '').wall()) + 1);
  });

  it('follows from the time also if all nodes were restarted before the first election', () => {
    const cluster = clusterOf(three);
    const isFormed = (): boolean => three.every((id) => cluster.runtime(id).status().clusterId !== undefined);
    cluster.time.until(isFormed, 5_000, 'a cluster');
    expect(cluster.leader()).toBeUndefined();
    const before = tokenFloor(cluster.clock('a').wall());

    for (const id of three) cluster.kill(id);
    cluster.startAll();

    expect(firstToken(cluster)).toBeGreaterThan(before);
  });

  it('is above all tokens of a cluster that was lost, however many those were', () => {
    const lost = clusterOf(three);
    const last = firstToken(lost) + 35_000 * 60;

    const cluster = clusterOf(three, 60_000);

    expect(firstToken(cluster)).toBeGreaterThan(last);
  });

  it('is above the tokens of a cluster that was founded and lost within the same second', () => {
    const lost = clusterOf(['a']);
    const last = firstToken(lost);

    const cluster = clusterOf(['a'], lost.time.now);

    expect(firstToken(cluster)).toBeGreaterThan(last);
    expect((cluster.time.wallAtStart % 1_000) + cluster.time.now).toBeLessThan(1_000);
  });
});

describe('the tokens of a cluster that exists', () => {
  let numbers = 1;
  const nextToken = (cluster: SimulatedCluster): number => {
    const at = cluster.untilReady(three.filter((id) => cluster.isAlive(id)));
    numbers += 1;
    return grantedTo(cluster, openOn(cluster, at, numbers, { isHome: false, ttlMs: 600_000 }), `lock ${numbers}`);
  };

  function goBack(cluster: SimulatedCluster, meanwhile: () => void): void {
    const images = three.map((id) => cluster.disks.get(id)?.image);
    meanwhile();
    for (const [at, id] of three.entries()) {
      cluster.kill(id);
      cluster.disks.get(id)?.restore(images[at] ?? expect.unreachable());
    }
    cluster.startAll();
  }

  it('rise after all disks have gone back, and the leader logs that', () => {
    const cluster = clusterOf(three);
    let last = firstToken(cluster);
    const lines: string[] = [];

    goBack(cluster, () => {
      last = nextToken(cluster);
      cluster.logged = (_, text) => lines.push(text);
    });

    expect(nextToken(cluster)).toBeGreaterThan(last);
    expect(lines.filter((line) => line.includes('raises the fencing tokens'))).toHaveLength(1);
  });

  it('rise before a waiter of the older data gets its lock', () => {
    const cluster = clusterOf(three);
    const at = cluster.untilReady();
    grantedTo(cluster, openOn(cluster, at, 1, { ttlMs: 600_000 }), 'wanted');
    openOn(cluster, cluster.followers()[0] ?? '', 2, { isHome: false, ttlMs: 600_000 }).acquire('wanted');
    cluster.time.advance(500);
    let last = 0;

    goBack(cluster, () => {
      last = nextToken(cluster);
    });

    const tokens: number[] = [];
    cluster
      .runtime(cluster.untilReady())
      .query({ kind: 'inspect', name: 'wanted', consistency: 'linearizable' }, (outcome) => {
        if (outcome.ok) tokens.push(...(outcome.value as LockView).holders.map(({ token }) => token));
      });
    cluster.time.advance(100);
    expect(tokens).toHaveLength(1);
    expect(tokens[0]).toBeGreaterThan(last);
  });

  it('do not follow the fast clock of a later leader', () => {
    const cluster = clusterOf(three);
    const first = firstToken(cluster);
    for (const id of three) cluster.clock(id).stepWall(3_600_000);

    cluster.kill(cluster.untilReady());

    expect(nextToken(cluster)).toBe(first + 1);
  });

  it('jump with the first upgraded leader if they are small, although its start was committed long before', () => {
    const cluster = new SimulatedCluster(three);
    cluster.startAll();
    expect(firstToken(cluster)).toBe(1);
    const [upgraded = ''] = cluster.followers();
    cluster.kill(upgraded);
    cluster.hasTimedTokens = true;
    cluster.start(upgraded);
    expect(nextToken(cluster)).toBe(2);
    const before = tokenFloor(cluster.clock(upgraded).wall());

    const { term } = cluster.runtime(upgraded).status();
    expect(ask(cluster, { kind: 'transfer', term, to: upgraded })).toEqual({ ok: true });

    expect(nextToken(cluster)).toBeGreaterThan(before);
  });
});

it('a token floor is a valid token at any time', () => {
  const at = (year: number): number => tokenFloor(Date.UTC(year, 0, 1));

  expect([at(1970), at(2020)]).toEqual([1, 1]);
  expect([at(2021), at(2026), at(9_000)].every((token) => Number.isSafeInteger(token) && token > 2 ** 40)).toBe(true);
});

it.each([2026, 2150])('a token floor rises in each millisecond, from that of earlier releases on: %i', (year) => {
  const second = Date.UTC(year, 0, 1);
  const earlier = ((second - Date.UTC(2020, 0, 1)) / 1_000) * 2 ** 20;
  const steps = Array.from({ length: 1_000 }, (_, ms) => tokenFloor(second + ms + 1) - tokenFloor(second + ms));

  expect([tokenFloor(second), tokenFloor(second + 1_000)]).toEqual([earlier, earlier + 2 ** 20]);
  expect(new Set(steps)).toEqual(new Set([1_048, 1_049]));
});
