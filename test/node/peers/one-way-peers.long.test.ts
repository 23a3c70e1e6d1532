import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster } from '../client.ts';
import { Holder } from '../holder.ts';

function blockDialling(cluster: SimulatedCluster, from: readonly string[], to: string): void {
  for (const nodeId of from) cluster.cutOneWay(nodeId, to, 'dial');
}

const termAt = (cluster: SimulatedCluster, nodeId: string): number => cluster.runtime(nodeId).status().term;

describe('a leader that can dial its followers', () => {
  it.each([0, 1, 2, 3])('is replaced if they cannot dial it, and holders keep their locks (%i)', (run) => {
    const { cluster, leader, followers } = readyCluster({ seed: 1 + run });
    const holders = followers.map((nodeId) => new Holder(cluster, nodeId).get(nodeId));
    // The runs begin the fault at different times between two heartbeats of the sessions.
    cluster.time.advance(run * 500);

    blockDialling(cluster, followers, leader);
    cluster.time.until(() => followers.includes(cluster.leader() ?? ''), 7_000, 'a follower leads');
    const term = termAt(cluster, followers[0]);
    cluster.time.advance(20_000);

    expect(holders.map(({ isHeld }) => isHeld)).toEqual([true, true]);
    expect(termAt(cluster, followers[0])).toBe(term);
    expect([leader, ...followers].map((nodeId) => cluster.runtime(nodeId).isReady)).toEqual([false, true, true]);
  });

  it('is replaced if three of its four followers cannot dial it', () => {
    const cluster = new SimulatedCluster(['a', 'b', 'c', 'd', 'e']);
    cluster.startAll();
    const leader = cluster.untilReady();
    const [, first = '', ...others] = cluster.followers();

    blockDialling(cluster, [first, ...others], leader);
    cluster.time.advance(7_000);

    expect(cluster.leader()).not.toBe(leader);
    expect(grantedTo(cluster, openOn(cluster, first, 1), 'lock')).toBeGreaterThan(0);
  });

  it('stays if one follower can dial neither it nor the other one, and that follower is not ready until it can', () => {
    const { cluster, leader, followers } = readyCluster();
    const [blocked, other] = followers;
    const term = termAt(cluster, leader);

    for (const to of [leader, other]) blockDialling(cluster, [blocked], to);
    cluster.time.advance(20_000);
    expect(cluster.runtime(blocked).isReady).toBe(false);
    cluster.heal();

    expect(cluster.untilReady()).toBe(leader);
    expect(termAt(cluster, leader)).toBe(term);
  });

  it('hands on to the other follower if only one cannot dial it, which says so once', () => {
    const { cluster, leader, followers } = readyCluster();
    const [blocked, other] = followers;
    const lines: string[] = [];
    cluster.logged = (_nodeId, text) => void lines.push(text);

    blockDialling(cluster, [blocked], leader);
    cluster.time.advance(20_000);

    expect([cluster.leader(), cluster.runtime(blocked).isReady]).toEqual([other, true]);
    expect(lines.filter((line) => line.includes(`cannot connect to ${leader}`))).toHaveLength(1);
  });

  it('stays if the others could not elect another one', () => {
    const { cluster, leader, followers } = readyCluster();
    const holder = new Holder(cluster, leader).get('lock');
    const term = termAt(cluster, leader);

    cluster.kill(followers[1]);
    blockDialling(cluster, followers, leader);
    cluster.time.advance(20_000);

    expect(holder.isHeld).toBe(true);
    expect(termAt(cluster, leader)).toBe(term);
  });

  it('stays if their connections to it break again and again, and each new one takes two seconds', () => {
    const { cluster, leader, followers } = readyCluster();
    const term = termAt(cluster, leader);

    for (let round = 0; round < 5; round += 1) {
      blockDialling(cluster, followers, leader);
      for (const follower of followers) cluster.breakLink(follower, leader);
      cluster.time.advance(2_000);
      cluster.heal();
      cluster.time.advance(300);
    }

    expect(cluster.leader()).toBe(leader);
    expect(termAt(cluster, leader)).toBe(term);
  });
});
