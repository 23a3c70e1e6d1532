import { expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { openOn, three } from '../client.ts';
import { type LimitKind, limitCommands } from '../time-limits/limit-commands.ts';

const hour = 3_600_000;

/** Rare heartbeats make a day cheap to simulate. */
const timings = { heartbeatIntervalMs: 5_000, electionTimeoutMs: 25_000, diskStallTimeoutMs: 25_000 };

/** A cluster with running limits. `endedAfterMs` gets the time at which the first node sees each of them end. */
function withLimits(nodeIds: readonly string[], kinds: readonly LimitKind[], ms: number) {
  const cluster = new SimulatedCluster(nodeIds, { timings, limits: { checkpointEntries: 8, keptEntries: 2 } });
  const seen = { endedAfterMs: [] as number[], snapshots: 0, index: 0, running: 0, startedAt: 0 };
  cluster.observerOf = () => ({
    began: () => undefined,
    stepped: () => undefined,
    asked: () => undefined,
    installed: () => {
      seen.snapshots += 1;
    },
    applied: ({ index }, _events, table) => {
      if (index <= seen.index) return;
      const running = [...table.timeLimits.running].length;
      if (running > seen.running) seen.startedAt = cluster.time.now;
      for (let left = seen.running; left > running; left -= 1)
        seen.endedAfterMs.push(cluster.time.now - seen.startedAt);
      Object.assign(seen, { index, running });
    },
  });
  cluster.startAll();
  cluster.time.advance(180_000);
  const leader = cluster.untilReady();
  cluster.runtime(leader).administer({ kind: 'level' }, () => undefined);
  cluster.time.advance(hour);
  openOn(cluster, leader, 1);
  for (const command of kinds.flatMap((kind, at) => limitCommands(kind, ms, at + 1))) {
    cluster.runtime(leader).submit(command);
  }
  return { cluster, seen };
}

it.each([
  ['three nodes', three],
  ['a single node', ['a']],
])('limits of a day end less than a twelfth late with a rolling restart of %s every hour', (_, nodeIds) => {
  const { cluster, seen } = withLimits(nodeIds, ['maxHold', 'keepFor'], 24 * hour);

  for (let hours = 0; hours < 26; hours += 1) {
    cluster.time.advance(hour - nodeIds.length * 60_000);
    for (const nodeId of nodeIds) {
      cluster.kill(nodeId);
      cluster.time.advance(2_000);
      cluster.start(nodeId);
      cluster.time.advance(58_000);
    }
  }

  expect(seen.endedAfterMs).toHaveLength(2);
  expect(Math.min(...seen.endedAfterMs)).toBeGreaterThanOrEqual(24 * hour);
});

it('a node that knows limits only from a snapshot ends them in time', () => {
  const { cluster, seen } = withLimits(three, ['maxHold', 'lockDelay', 'keepFor'], hour);
  const [late = ''] = cluster.followers();
  cluster.isolate(late);
  cluster.time.advance(0.8 * hour);
  cluster.heal();
  cluster.time.advance(0.1 * hour);

  cluster
    .runtime(late)
    .administer({ kind: 'transfer', term: cluster.runtime(late).status().term, to: late }, () => undefined);
  cluster.time.advance(0.15 * hour);

  expect([cluster.leader(), seen.snapshots, seen.endedAfterMs.length]).toEqual([late, 1, 3]);
  expect(Math.min(...seen.endedAfterMs)).toBeGreaterThanOrEqual(hour);
});
