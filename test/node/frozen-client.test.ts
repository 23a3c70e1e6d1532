import { describe, expect, it } from 'vitest';
import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import { acquireParams } from '../acquire-params.ts';
import { readyCluster } from './client.ts';

/** A remote client with one lock, and the events of its handle. */
const holding = () => {
  const { cluster, leader } = readyCluster();
  const { gateway, clock } = cluster.connect('client');
  const pool = new SessionPool({
    gateway,
    clock,
    random: cluster.random,
    ttlMs: 10_000,
    label: 'client',
    isHome: false,
  });
  const events: string[] = [];
  const holds: Hold[] = [];
  pool.acquire(acquireParams({ name: 'x', waits: true, limitMs: undefined }), (outcome) => {
    if (outcome.kind !== 'granted') return;
    holds.push(outcome.hold);
    outcome.hold.listen({
      jeopardy: () => events.push('jeopardy'),
      recovered: () => events.push('recovered'),
      lost: () => events.push('lost'),
    });
  });
  cluster.time.until(() => holds.length === 1, 5_000, 'the lock is held');
  cluster.time.advance(3_000);
  return { cluster, leader, clock, events, isHeld: () => holds[0]?.isHeld === true };
};

/** Less than the time between two heartbeats. */
const soonMs = 500;

describe('a remote client whose link broke', () => {
  it('keeps its locks, and emits no event, when another node takes over its session', () => {
    const { cluster, leader, events, isHeld } = holding();

    cluster.breakStreams(leader);
    cluster.time.advance(5_000);

    expect([isHeld(), events]).toEqual([true, []]);
  });

  it('learns at once of a loss that happened while its machine and its clocks were paused', () => {
    const { cluster, clock, events } = holding();

    clock.freeze();
    cluster.time.advance(30_000);
    clock.resume();
    cluster.time.until(() => events.includes('lost'), soonMs, 'it hears of the loss');

    expect(events).toEqual(['lost']);
  });
});
