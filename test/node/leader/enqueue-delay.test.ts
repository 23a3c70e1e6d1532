import { describe, expect, it } from 'vitest';
import { simulatedTimings } from '../../../src/testing/simulated-cluster.ts';
import { grantedTo, openOn, readyCluster } from '../client.ts';

const timings = { ...simulatedTimings, heartbeatIntervalMs: 1_000, electionTimeoutMs: 5_000, enqueueDelayMs: 200 };

/** A lock with a holder and a waiter, whose request was the last proposal. */
function contended() {
  const { cluster, leader, followers } = readyCluster({ timings });
  const [holder, other] = [openOn(cluster, leader, 1), openOn(cluster, followers[0], 2)];
  const token = grantedTo(cluster, holder, 'lock');
  const entriesWithin = (ms: number): number => {
    const before = cluster.runtime(leader).status().commitIndex;
    cluster.time.advance(ms);
    return cluster.runtime(leader).status().commitIndex - before;
  };
  const first = other.acquire('lock');
  expect(entriesWithin(40)).toBe(1);
  return { cluster, leader, holder, other, token, first, entriesWithin };
}

describe('an acquire behind other waiters', () => {
  it('shares the log entry of the next command, and keeps its place', () => {
    const { cluster, holder, other, token, first, entriesWithin } = contended();

    const second = other.acquire('lock');
    const alone = entriesWithin(40);
    const third = holder.acquire('lock');
    holder.release('lock', token);
    const together = entriesWithin(40);
    other.release('lock', other.token(first) ?? 0);
    cluster.time.advance(40);

    expect([alone, together]).toEqual([0, 1]);
    expect([other.token(second), holder.answers.get(third)?.kind]).toEqual([expect.any(Number), 'queued']);
  });

  it('gets an entry when the delay is over, even if more of them arrive', () => {
    const { other, entriesWithin } = contended();

    const entries = [70, 70, 70].map((ms) => {
      other.acquire('lock');
      return entriesWithin(ms);
    });

    expect(entries).toEqual([0, 0, 1]);
  });

  it('is not delayed in a quiet cluster', () => {
    const { cluster, other, entriesWithin } = contended();
    cluster.time.advance(timings.enqueueDelayMs);

    other.acquire('lock');

    expect(entriesWithin(40)).toBe(1);
  });

  it('is not delayed if it does not wait', () => {
    const { other, entriesWithin } = contended();

    other.acquire('lock', false);

    expect(entriesWithin(40)).toBe(1);
  });
});
