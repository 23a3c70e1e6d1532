import { describe, expect, it } from 'vitest';
import { grantedTo, openOn, readyCluster } from './client.ts';

describe('a leader', () => {
  it('whose log entries reach no follower steps down, although its heartbeats arrive', () => {
    const { cluster, leader, followers } = readyCluster();
    const client = openOn(cluster, leader, 1);

    for (const follower of followers) cluster.cutOneWay(leader, follower, 'log');
    client.acquire('lock');
    cluster.time.until(() => cluster.leader() !== leader, 10_000, 'another one leads');

    const next = openOn(cluster, followers[0], 2);
    expect(grantedTo(cluster, next, 'other')).toBeGreaterThan(0);
  });

  it('keeps leading over gRPC when the connections for log entries are blocked', () => {
    const { cluster, leader, followers } = readyCluster();
    const client = openOn(cluster, leader, 1);

    for (const follower of followers) cluster.cut(leader, follower, 'bulk');
    client.acquire('first');
    cluster.time.advance(2_000);

    expect(grantedTo(cluster, client, 'second')).toBeGreaterThan(0);
    expect(cluster.leader()).toBe(leader);
  });

  it('that is idle keeps leading when only small messages pass', () => {
    const { cluster, leader, followers } = readyCluster();
    cluster.time.advance(2_000);

    for (const follower of followers) cluster.cutOneWay(leader, follower, 'log');
    cluster.time.advance(5_000);

    expect(cluster.leader()).toBe(leader);
  });
});
