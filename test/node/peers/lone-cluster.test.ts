import { describe, expect, it } from 'vitest';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { MemoryDisk } from '../../../storage/index.ts';
import { three } from '../client.ts';
import { add, ask, clusterWith, force, membersOf } from '../member-cluster.ts';

/** These nodes have each run alone, and list all three from their next start on. */
function afterRunningAlone(...nodeIds: readonly string[]): SimulatedCluster {
  const cluster = new SimulatedCluster(three);
  cluster.membersFor = (id) => ({ [id]: `${id}:7400` });
  for (const id of nodeIds) {
    cluster.start(id);
    cluster.untilReady([id]);
    cluster.kill(id);
  }
  cluster.membersFor = () => cluster.members;
  return cluster;
}

function restart(cluster: SimulatedCluster, nodeId: string): void {
  cluster.kill(nodeId);
  cluster.start(nodeId);
  cluster.untilReady([nodeId]);
}

describe('a cluster of one whose members lists others', () => {
  it('refuses to start without join, says what to do, and changes no data', () => {
    const cluster = afterRunningAlone('a');
    const { log, table } = cluster.disks.get('a')?.image ?? {};

    cluster.start('a');
    cluster.time.advance(1_000);

    expect(cluster.runtime('a').status()).toMatchObject({
      role: 'failed',
      reason: expect.stringContaining('Set join (--join) on the one node whose data you keep, and empty'),
    });
    expect(cluster.disks.get('a')?.image).toMatchObject({ log, table, damage: undefined });
  });

  it('is not stopped by one that is refused', () => {
    const cluster = afterRunningAlone('a', 'b');
    cluster.join('a');

    cluster.start('b');
    cluster.time.advance(1_000);

    expect(cluster.runtime('a').isReady).toBe(true);
  });

  it('with join, stops at its start if a listed node has another cluster, and changes no data', () => {
    const cluster = afterRunningAlone('a', 'b');
    cluster.join('a');
    cluster.untilReady(['a']);
    const { log } = cluster.disks.get('b')?.image ?? {};

    cluster.join('b');
    cluster.time.advance(1_000);

    expect(cluster.failures('b')).toMatchObject([{ code: 'WRONG_CLUSTER' }]);
    expect(cluster.disks.get('b')?.image).toMatchObject({ log, damage: undefined });
    expect(cluster.runtime('a').isReady).toBe(true);
  });

  it('with join, stops when it meets such a node later', () => {
    const cluster = afterRunningAlone('a', 'b');
    cluster.cut('a', 'b');
    for (const id of ['a', 'b']) cluster.join(id);
    cluster.untilReady(['a', 'b']);

    cluster.heal();
    cluster.time.advance(1_000);

    expect(['a', 'b'].filter((id) => cluster.runtime(id).isReady).length).toBeLessThan(2);
  });

  it.each([
    ['stops when a namesake with data dials it', true],
    ['runs on when a blank namesake dials it', false],
  ])('with join, %s', (_, hasData) => {
    const cluster = afterRunningAlone('a');
    const disk = new MemoryDisk();
    if (hasData) disk.restore(cluster.disks.get('a')?.image ?? expect.unreachable());
    cluster.disks.set('twin', disk);
    cluster.nodeIdsOf.set('twin', 'a');
    cluster.addresses.set('a', 'b:7400');
    cluster.join('a');

    cluster.join('twin');
    cluster.time.advance(1_000);

    expect(cluster.runtime('a').isReady).toBe(!hasData);
  });

  it('grows to three with restarts between all steps, and needs no join once the others have started in it', () => {
    const cluster = afterRunningAlone('a');
    for (const id of three) cluster.join(id);
    restart(cluster, 'a');
    cluster.time.advance(1_000);

    expect(ask(cluster, add('b', 'c'))).toEqual({ ok: true });
    cluster.untilReady();
    cluster.joining.clear();
    restart(cluster, 'a');

    expect(membersOf(cluster)).toBe('a b c');
  });

  it.each([1, 8_192])('starts without join if it has shrunk to one, with checkpoints after %i entries', (entries) => {
    const cluster = clusterWith(three, [], { limits: { checkpointEntries: entries } });
    const kept = cluster.untilReady();
    for (const id of cluster.followers()) expect(ask(cluster, force(id))).toEqual({ ok: true });

    restart(cluster, kept);

    expect(membersOf(cluster)).toBe(kept);
  });
});
