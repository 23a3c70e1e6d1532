import { describe, expect, it } from 'vitest';
import { simulatedTimings } from '../../src/testing/simulated-cluster.ts';
import { grantedTo, openOn, readyCluster } from './client.ts';

const timings = { ...simulatedTimings, heartbeatInterval: 1_000, electionTimeout: 5_000, commitNoticeDelay: 200 };

describe('a follower learns of a commit', () => {
  it('at once if one of its sessions waits for it', () => {
    const { cluster, followers } = readyCluster({ timings });
    const since = cluster.time.now;

    grantedTo(cluster, openOn(cluster, followers[0], 1), 'lock');

    expect(cluster.time.now - since).toBeLessThan(timings.commitNoticeDelay);
  });

  it('after the delay of notices otherwise', () => {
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
