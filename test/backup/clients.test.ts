import { describe, expect, it } from 'vitest';
import type { Fact } from '../../src/commands/index.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { acquireParams } from '../acquire-params.ts';
import { readyCluster } from '../node/client.ts';
import { nonceOf } from '../table/table-harness.ts';
import { administer, factsOf, ids, partsOf } from './sealed-cluster.ts';

/** All disks are lost, and the nodes form a new cluster from the backup. */
function recover(cluster: SimulatedCluster, backup: readonly Fact[], clusterId: string, waitMs = 15_000): void {
  for (const id of ids) {
    cluster.kill(id);
    cluster.disks.get(id)?.wipe();
  }
  cluster.isSealed = true;
  cluster.time.advance(waitMs);
  for (const id of ids) cluster.start(id);
  cluster.untilReady();
  const facts = backup.map((fact) => (fact.kind === 'counters' ? { ...fact, succeeds: [clusterId] } : fact));
  for (const part of partsOf(facts, nonceOf(5))) expect(administer(cluster, part)).toEqual({ ok: true });
  expect(administer(cluster, { kind: 'unseal' })).toEqual({ ok: true });
}

const idOf = (cluster: SimulatedCluster): string => cluster.runtime('a').status().clusterId ?? '';

function setUp() {
  const { cluster } = readyCluster();
  const { gateway, clock } = cluster.connect('client');
  const options = { gateway, clock, random: cluster.random, ttlMs: 10_000, label: 'client', isHome: false };
  const pool = new SessionPool(options);
  const events: string[] = [];
  const holds: Hold[] = [];
  const acquire = (): number => {
    const tokens: number[] = [];
    pool.acquire(acquireParams({ name: 'x', waits: true, limitMs: undefined }), (outcome) => {
      if (outcome.kind !== 'granted') throw outcome.kind === 'failed' ? outcome.error : new Error(outcome.kind);
      outcome.hold.listen({
        jeopardy: () => events.push('jeopardy'),
        contended: () => undefined,
        recovered: () => undefined,
        lost: ({ reason }) => events.push(`lost: ${reason}`),
      });
      holds.push(outcome.hold);
      tokens.push(outcome.hold.token);
    });
    cluster.time.until(() => tokens.length > 0, 20_000, 'the lock is granted');
    return tokens[0] ?? 0;
  };
  return { cluster, events, holds, acquire };
}

describe('a client that was never restarted', () => {
  it.each([
    ['deadline', 15_000, 'no heartbeat was acknowledged in time'],
    ['session', 0, 'a new cluster has taken the place of the former one'],
  ])(
    'loses its lock (reason: %s), reconnects to the restored cluster, and gets a higher token',
    (reason, waitMs, text) => {
      const { cluster, events, holds, acquire } = setUp();
      const before = acquire();
      const former = idOf(cluster);

      recover(cluster, factsOf(cluster), former, waitMs);

      cluster.time.until(() => events.includes(`lost: ${reason}`), 10_000, 'the client hears of the loss');
      expect(holds[0]?.loss?.message).toContain(text);
      expect(acquire()).toBeGreaterThan(before);
      expect(events.filter((each) => each !== 'jeopardy')).toEqual([`lost: ${reason}`]);
      expect([idOf(cluster) === former, cluster.runtime('a').status().succeeds]).toEqual([false, [former]]);
    },
  );

  it.each([
    ['has given up its lock when the longest session has ended', 10_000, false],
    ['still relies on its lock if nobody waits for that', 0, true],
  ])('and is cut off %s', (_how, waitMs, isHeld) => {
    const { cluster, holds, acquire } = setUp();
    acquire();
    const backup = factsOf(cluster);
    for (const id of ids) cluster.cut('client', id);

    recover(cluster, backup, idOf(cluster), waitMs);

    expect(holds[0]?.isHeld).toBe(isHeld);
  });

  it('does not switch to a cluster that is not the successor of its own', () => {
    const { cluster, acquire } = setUp();
    acquire();

    recover(cluster, [{ kind: 'counters', tokens: 5, versions: 0, succeeds: [] }], nonceOf(8));

    expect(acquire).toThrow('no node serves the cluster of this client');
  });
});
