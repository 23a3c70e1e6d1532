import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { add, ask, clusterWith, force, membersOf } from '../member-cluster.ts';

/** Stops a blank node and copies its disk. Returns a function that puts the copy in place of the disk. */
function copyWhileBlank(cluster: SimulatedCluster, nodeId: string): () => void {
  cluster.time.advance(500);
  expect(cluster.runtime(nodeId).status().role).toBe('blank');
  cluster.kill(nodeId);
  const disk = cluster.disks.get(nodeId);
  if (disk === undefined) throw new Error(`${nodeId} has no disk`);
  const { image } = disk;
  return () => {
    cluster.kill(nodeId);
    disk.restore(image);
    cluster.disks.set(nodeId, disk);
  };
}

/** A cluster of a, b and c, and a blank copy of the disk of c. */
function withCopyOfFirstMember(): { readonly cluster: SimulatedCluster; readonly useCopy: () => void } {
  const cluster = new SimulatedCluster(['a', 'b', 'c']);
  cluster.start('c');
  const useCopy = copyWhileBlank(cluster, 'c');
  cluster.startAll();
  cluster.untilReady();
  cluster.time.advance(500);
  return { cluster, useCopy };
}

/** Starts the node several times without a peer, so that its run is higher than any that the cluster knows. */
function raiseRun(cluster: SimulatedCluster, nodeId: string): void {
  cluster.isolate(nodeId);
  for (let starts = 0; starts < 5; starts += 1) {
    cluster.start(nodeId);
    cluster.time.advance(50);
    cluster.kill(nodeId);
  }
  cluster.heal();
}

function expectQuarantine(cluster: SimulatedCluster, nodeId: string): void {
  cluster.start(nodeId);
  cluster.time.advance(3_000);
  expect(cluster.failures(nodeId)).toMatchObject([{ text: expect.stringContaining('is an old copy') }]);
  expect(cluster.disks.get(nodeId)?.image.identity?.clusterId).toBeUndefined();
  cluster.kill(nodeId);
  cluster.start(nodeId);
  cluster.time.advance(100);
  expect(cluster.runtime(nodeId).status().role).toBe('quarantined');
}

describe('a copy of a data directory that was made while its node was blank', () => {
  it('is quarantined before it can vote', () => {
    const { cluster, useCopy } = withCopyOfFirstMember();

    useCopy();

    expectQuarantine(cluster, 'c');
  });

  it('is quarantined however often it was started', () => {
    const { cluster, useCopy } = withCopyOfFirstMember();

    useCopy();
    raiseRun(cluster, 'c');

    expectQuarantine(cluster, 'c');
  });

  it('does not join when a member dials it first', () => {
    const { cluster, useCopy } = withCopyOfFirstMember();
    useCopy();
    raiseRun(cluster, 'c');
    // At these addresses it finds nobody, so it learns of the members only when they dial.
    cluster.membersFor = () => ({ a: 'nowhere:1', b: 'nowhere:2', c: 'c:7400' });

    expectQuarantine(cluster, 'c');
  });

  it('is quarantined by a restarted member that has the start of the original only in its log', () => {
    const { cluster, useCopy } = withCopyOfFirstMember();
    for (const nodeId of ['a', 'b']) cluster.kill(nodeId);
    useCopy();
    cluster.start('a');
    cluster.time.advance(100);
    expect(cluster.runtime('a').status().appliedIndex).toBe(0);

    expectQuarantine(cluster, 'c');
  });

  it('is quarantined if the original has joined later', () => {
    const cluster = clusterWith(['a', 'b', 'c'], ['d']);
    const useCopy = copyWhileBlank(cluster, 'd');
    cluster.start('d');
    expect(ask(cluster, add('d'))).toEqual({ ok: true });
    cluster.untilReady(['d']);

    useCopy();
    raiseRun(cluster, 'd');

    expectQuarantine(cluster, 'd');
  });

  it('is quarantined if the original was removed, and another directory has started under its name', () => {
    const cluster = clusterWith(['a', 'b', 'c'], ['d']);
    const useCopy = copyWhileBlank(cluster, 'd');
    for (let lives = 0; lives < 2; lives += 1) {
      cluster.start('d');
      cluster.time.advance(500);
      ask(cluster, add('d'));
      cluster.untilReady(['d']);
      cluster.kill('d');
      ask(cluster, force('d'));
      cluster.disks.delete('d');
    }

    useCopy();

    expectQuarantine(cluster, 'd');
  });
});

describe('a blank node that was admitted', () => {
  it('may restart before it has stored that', () => {
    const cluster = clusterWith(['a', 'b', 'c'], ['d']);
    cluster.diskMs.set('d', 60_000);
    cluster.runtime(cluster.leader() ?? '').administer(add('d'), () => {});
    cluster.time.until(() => cluster.processes.get('d')?.links.size === 3, 5_000, 'all have accepted d');
    cluster.kill('d');
    cluster.diskMs.delete('d');

    cluster.start('d');
    cluster.untilReady(['d']);
    ask(cluster, add('d'));

    expect(membersOf(cluster)).toBe('a b c d');
  });
});
