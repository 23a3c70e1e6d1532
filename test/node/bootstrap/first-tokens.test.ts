import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { tokenFloor } from '../../../src/commands/index.ts';
import { Bootstrap } from '../../../src/node/bootstrap/bootstrap.ts';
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

  it('follows from the time also if an operator asks for a small one before the leader has chosen it', () => {
    // A leader with a slow disk can be refused its own raise, and then tries again only after a heartbeat interval.
    const ownRaise = vi.spyOn(Bootstrap.prototype, 'lead').mockReturnValue();
    onTestFinished(() => ownRaise.mockRestore());
    const cluster = clusterOf(['a']);
    const before = tokenFloor(cluster.clock('a').wall());
    const answered = vi.fn();
    cluster.runtime(cluster.untilReady()).administer({ kind: 'tokens', above: 323 }, answered);
    cluster.time.advance(500);
    expect(answered).toHaveBeenCalledWith({ ok: true });

    ownRaise.mockRestore();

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

  it('does not change the small tokens of an old cluster whose new leader has not applied its log yet', () => {
    const cluster = new SimulatedCluster(three);
    // The last checkpoint has the feature level, and no session.
    for (const id of three) cluster.limitsOf.set(id, { checkpointEntries: 1 });
    cluster.startAll();
    cluster.untilReady();
    cluster.time.advance(1_000);
    for (const id of three) cluster.kill(id);
    cluster.limitsOf.clear();
    cluster.startAll();
    expect(firstToken(cluster)).toBe(1);
    for (const id of three) cluster.kill(id);
    cluster.hasTimedTokens = true;
    cluster.startAll();
    cluster.time.until(() => cluster.leader() !== undefined, 20_000, 'an election');

    expect(ask(cluster, { kind: 'tokens', above: 500 })).toEqual({ ok: true });

    const client = openOn(cluster, cluster.untilReady(), 2, { isHome: false, ttlMs: 600_000 });
    expect(grantedTo(cluster, client, 'next')).toBe(501);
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
