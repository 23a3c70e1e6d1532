import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { lostClusterTtls, recentContactMs } from '../../../src/node/health/thresholds.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { recorded, ttlMax } from '../founded-cluster.ts';

const graceMs = lostClusterTtls * ttlMax;
const gapMs = recentContactMs + 2_000;

/** Restarts a and b without their disks, so that only c has data. Returns what mounts those disks again. */
function loseMajority(cluster: SimulatedCluster): () => void {
  const images = ['a', 'b'].map((id) => {
    cluster.kill(id);
    const image = cluster.disks.get(id)?.image;
    cluster.disks.get(id)?.wipe();
    return [id, image] as const;
  });
  // As the leader, c would admit one of them as a learner, which has a wait of its own.
  cluster.time.until(() => cluster.runtime('c').status().leader === undefined, 5_000, 'c knows no leader');
  for (const [id] of images) cluster.start(id);
  return () => {
    for (const [id, image] of images) {
      cluster.kill(id);
      if (image !== undefined) cluster.disks.get(id)?.restore(image);
      cluster.start(id);
    }
  };
}

function pause(cluster: SimulatedCluster, nodeId: string, ms: number): void {
  cluster.clock(nodeId).pause();
  cluster.time.advance(ms);
  cluster.clock(nodeId).resume();
}

const interruptions = {
  'a blank voter is paused': (cluster: SimulatedCluster, ms: number) => pause(cluster, 'a', ms),
  'it is paused itself': (cluster: SimulatedCluster, ms: number) => pause(cluster, 'c', ms),
  'a blank voter is cut off': (cluster: SimulatedCluster, ms: number) => {
    cluster.cut('a', 'c');
    cluster.time.advance(ms);
    cluster.heal();
  },
  'a blank voter is down': (cluster: SimulatedCluster, ms: number) => {
    cluster.kill('b');
    cluster.time.advance(ms);
    cluster.start('b');
  },
};

function expectWholeWait(cluster: SimulatedCluster): void {
  cluster.time.advance(graceMs - 1_000);
  expect(cluster.failures('c')).toEqual([]);
  cluster.time.advance(5_000);
  expect(cluster.failures('c')).toMatchObject([{ code: 'REMOVED' }]);
}

describe('a member of a fleet whose other voters run without their disks', () => {
  it.each(Object.entries(interruptions))('gives up its data, although %s again and again', (_, interrupt) => {
    const cluster = recorded(['a', 'b', 'c']);
    loseMajority(cluster);

    for (let round = 0; round < 6; round++) {
      cluster.time.advance(graceMs / 4);
      interrupt(cluster, gapMs);
    }

    expect(cluster.failures('c')).toMatchObject([{ code: 'REMOVED' }]);
  });

  it('never gives up early, and is delayed by at most about twice the length of any interruptions', async () => {
    // Four steps cannot use up the wait: each counts for its calm time and three more seconds at most.
    const step = fc.record({
      interrupt: fc.constantFrom(...Object.values(interruptions)),
      calmMs: fc.integer({ min: 1_000, max: 10_000 }),
      ms: fc.integer({ min: 1_000, max: 20_000 }),
    });
    const property = fc.property(fc.array(step, { minLength: 1, maxLength: 4 }), (steps) => {
      const cluster = recorded(['a', 'b', 'c']);
      loseMajority(cluster);
      const earliestAt = cluster.time.now + graceMs;
      let dueAt = earliestAt + 4_000;
      for (const { interrupt, calmMs, ms } of steps) {
        cluster.time.advance(calmMs);
        interrupt(cluster, ms);
        // The interruption lasts until the next handshake.
        dueAt += 2 * (ms + 1_000);
      }
      cluster.time.advance(Math.max(1_000, earliestAt - 1_000 - cluster.time.now));
      expect(cluster.failures('c')).toEqual([]);

      cluster.time.until(() => cluster.failures('c').length > 0, dueAt - cluster.time.now, 'c gives up');
      expect(cluster.failures('c')).toMatchObject([{ code: 'REMOVED' }]);
    });
    await fc.assert(property, { numRuns: 10 });
  });

  it('keeps its data while one of them is stopped, and waits anew after a long stop', () => {
    const cluster = recorded(['a', 'b', 'c']);
    loseMajority(cluster);
    cluster.time.advance(graceMs - gapMs);

    interruptions['a blank voter is down'](cluster, 2 * graceMs);

    expectWholeWait(cluster);
  });

  it('does not count a long pause of its own', () => {
    const cluster = recorded(['a', 'b', 'c']);
    loseMajority(cluster);
    cluster.time.advance(graceMs / 2);

    pause(cluster, 'c', 2 * graceMs);

    cluster.time.advance(graceMs / 2 - gapMs);
    expect(cluster.failures('c')).toEqual([]);
    cluster.time.advance(2 * gapMs);
    expect(cluster.failures('c')).toMatchObject([{ code: 'REMOVED' }]);
  });

  it('waits anew if the disks were back in between', () => {
    const cluster = recorded(['a', 'b', 'c']);
    const mountAgain = loseMajority(cluster);
    cluster.time.advance(graceMs - gapMs);
    mountAgain();
    cluster.untilReady();
    cluster.time.advance(1_000);

    loseMajority(cluster);

    expectWholeWait(cluster);
  });
});
