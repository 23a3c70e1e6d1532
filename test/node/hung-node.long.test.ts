import { describe, expect, it } from 'vitest';
import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import { acquireParams } from '../acquire-params.ts';
import { readyCluster } from './client.ts';

const clientsCount = 20;

describe('a node that hangs', () => {
  it.each([2_500, 4_000])('causes no lock loss for twenty clients with a session TTL of %i ms', (ttlMs) => {
    const { cluster, leader } = readyCluster();
    const holds: Hold[] = [];
    for (let at = 0; at < clientsCount; at += 1) {
      const { gateway, clock } = cluster.connect(`client-${at}`);
      const label = `client-${at}`;
      const client = new SessionPool({ gateway, clock, random: cluster.random, ttlMs, label, isHome: false });
      client.acquire(acquireParams({ name: label, waits: true, limitMs: undefined }), (outcome) => {
        if (outcome.kind === 'granted') holds.push(outcome.hold);
      });
    }
    cluster.time.until(() => holds.length === clientsCount, 10_000, 'all hold a lock');
    // With so short a TTL, there is time for an election only right after a heartbeat.
    cluster.time.advance(2_060);

    cluster.pause(leader);
    cluster.time.advance(20_000);

    expect(holds.filter((hold) => hold.isHeld)).toHaveLength(clientsCount);
  });
});
