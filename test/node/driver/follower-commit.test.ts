import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster, type TestClient } from '../client.ts';

const oneWayMs = 20;

/** A session at a follower of a cluster whose nodes are far apart. */
function distantCluster() {
  const { cluster, leader, followers } = readyCluster();
  const client = openOn(cluster, followers[0], 1);
  cluster.time.advance(100);
  cluster.linkMs = () => oneWayMs;
  return { cluster, leader, followers, client };
}

function delayAppendReplies(cluster: SimulatedCluster) {
  cluster.linkMs = (_from, _to, packet) =>
    packet?.kind === 'raft' && packet.message.kind === 'append-reply' ? 5 * oneWayMs : 1;
}

function timeOfGrant(cluster: SimulatedCluster, client: TestClient) {
  const since = cluster.time.now;
  grantedTo(cluster, client, 'lock');
  return cluster.time.now - since;
}

describe('a request at a follower', () => {
  it('takes one round trip', () => {
    const { cluster, client } = distantCluster();

    expect(timeOfGrant(cluster, client)).toBeLessThan(3 * oneWayMs);
  });

  it('takes two round trips if the disk of that follower is slow', () => {
    const { cluster, followers, client } = distantCluster();
    cluster.diskMs.set(followers[0], 10 * oneWayMs);

    const ms = timeOfGrant(cluster, client);

    expect(ms).toBeGreaterThan(4 * oneWayMs);
    expect(ms).toBeLessThan(5 * oneWayMs);
  });

  it('is seen by a read at the leader that begins before the leader has committed it', () => {
    const { cluster, leader, followers, client } = distantCluster();
    delayAppendReplies(cluster);
    const token = grantedTo(cluster, client, 'lock');
    const ahead = cluster.runtime(followers[0]).status().commitIndex - cluster.runtime(leader).status().commitIndex;

    const results: unknown[] = [];
    cluster
      .runtime(leader)
      .query({ kind: 'inspect', name: 'lock', consistency: 'linearizable' }, (one) => results.push(one));
    cluster.time.until(() => results.length > 0, 5_000, 'the read is answered');

    expect(ahead).toBe(1);
    expect(results).toMatchObject([{ ok: true, value: { holders: [{ token }] } }]);
  });

  it('does not delay heartbeats of sessions while it waits for the disks of the followers', () => {
    const { cluster, followers, client } = distantCluster();
    for (const follower of followers) cluster.diskMs.set(follower, 15 * oneWayMs);
    const sequence = client.acquire('lock');
    cluster.time.advance(2 * oneWayMs);

    client.beat(1);
    cluster.time.until(() => client.acknowledged.length > 0, 5_000, 'the heartbeat is acknowledged');

    expect(client.answers.get(sequence)).toBeUndefined();
  });

  it('that closes a session by force ends the acknowledgements of its heartbeats, also before the leader commits it', () => {
    const { cluster, leader, client } = distantCluster();
    const holder = openOn(cluster, leader, 2);
    grantedTo(cluster, holder, 'lock');
    const sequence = client.acquire('lock');
    cluster.time.advance(10 * oneWayMs);
    delayAppendReplies(cluster);
    client.order({ kind: 'end-session', target: holder.session, actor: 'ops', reason: '' });
    cluster.time.until(() => client.answers.get(sequence)?.kind === 'granted', 5_000, 'the lock is granted again');

    holder.beat(1);
    cluster.time.advance(1_000);

    expect(holder.acknowledged).toEqual([]);
  });

  it('is granted without waiting for a heartbeat when its entry was lost and is sent again', () => {
    const { cluster, followers, client } = distantCluster();
    cluster.kill(followers[1]);
    cluster.time.advance(300);
    let isLost = false;
    let acceptedAt = Number.POSITIVE_INFINITY;
    cluster.arrivals = (_from, to, packet) => {
      const message = packet?.kind === 'raft' ? packet.message : undefined;
      if (message?.kind === 'append-reply' && message.accepted) acceptedAt = Math.min(acceptedAt, cluster.time.now);
      if (isLost || to !== followers[0] || message?.kind !== 'append' || message.entries.length === 0) return [1];
      isLost = true;
      return [];
    };

    grantedTo(cluster, client, 'lock');

    expect(isLost).toBe(true);
    expect(Math.abs(cluster.time.now - acceptedAt)).toBeLessThan(10);
  });
});
