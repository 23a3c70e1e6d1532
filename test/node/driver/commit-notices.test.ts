import { describe, expect, it } from 'vitest';
import { commitNotice } from '../../../raft/index.ts';
import { simulatedTimings } from '../../../src/testing/simulated-cluster.ts';
import { grantedTo, openOn, readyCluster } from '../client.ts';

const timings = { ...simulatedTimings, heartbeatIntervalMs: 1_000, electionTimeoutMs: 5_000, commitNoticeDelayMs: 200 };

describe('a follower learns of a commit', () => {
  it('at once if one of its sessions waits for it', () => {
    const { cluster, followers } = readyCluster({ timings });
    const since = cluster.time.now;

    grantedTo(cluster, openOn(cluster, followers[0], 1), 'lock');

    expect(cluster.time.now - since).toBeLessThan(timings.commitNoticeDelayMs);
  });

  it('at once if a release at another follower grants the lock to one of its sessions', () => {
    const { cluster, followers } = readyCluster({ timings });
    const [holder, waiter] = [openOn(cluster, followers[0], 1), openOn(cluster, followers[1], 2)];
    const token = grantedTo(cluster, holder, 'lock');
    const sequence = waiter.acquire('lock');
    cluster.time.advance(50);

    holder.release('lock', token);
    cluster.time.advance(50);

    expect(waiter.token(sequence)).toBeGreaterThan(token);
  });

  it('before the leader applies it if it is large, so that both apply it at the same time', () => {
    const { cluster, leader, followers } = readyCluster({ timings });
    const client = openOn(cluster, leader, 1);
    const leadOfNotice = new Map<string, number>();
    cluster.time.advance(2 * timings.commitNoticeDelayMs);
    cluster.leaving = (_, to, packet) => {
      if (packet.kind !== 'raft' || packet.message.kind !== 'append' || packet.message.request !== commitNotice) return;
      leadOfNotice.set(to, packet.message.commit - cluster.runtime(leader).status().appliedIndex);
    };

    for (let at = 0; at < 100; at += 1) client.acquire(`${at}`.padEnd(100, '.'));
    cluster.time.advance(2 * timings.commitNoticeDelayMs);

    expect(followers.map((nodeId) => leadOfNotice.get(nodeId))).toEqual([1, 1]);
  });

  it('after the commit notice delay if only a session of another follower waits', () => {
    const { cluster, followers } = readyCluster({ timings });
    const appliedAt = (nodeId: string): number => cluster.runtime(nodeId).status().appliedIndex;
    const client = openOn(cluster, followers[0], 1);
    cluster.time.advance(2 * timings.commitNoticeDelayMs);
    grantedTo(cluster, client, 'lock');

    const behind = [100, 150].map((ms) => {
      cluster.time.advance(ms);
      return appliedAt(followers[0]) - appliedAt(followers[1]);
    });

    expect(behind).toEqual([1, 0]);
  });

  it('after the commit notice delay otherwise', () => {
    const { cluster, leader, followers } = readyCluster({ timings });
    const appliedAt = (nodeId: string): number => cluster.runtime(nodeId).status().appliedIndex;
    grantedTo(cluster, openOn(cluster, leader, 1), 'lock');

    const behind = [100, 150].map((ms) => {
      cluster.time.advance(ms);
      return appliedAt(leader) - appliedAt(followers[0]);
    });

    expect(behind).toEqual([1, 0]);
  });
});
