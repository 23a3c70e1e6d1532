import { describe, expect, it } from 'vitest';
import { defaultNodeLimits } from '../../src/node/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster, TestClient } from './client.ts';
import { Holder } from './holder.ts';
import { add, ask, clusterWith } from './member-cluster.ts';

/** Starts a node with an empty disk, and asks the leader to put it in place of the former one. */
function beginReplacement(cluster: SimulatedCluster, nodeId: string): void {
  cluster.disks.delete(nodeId);
  cluster.start(nodeId);
  cluster.time.advance(200);
  cluster.runtime(cluster.leader() ?? '').administer({ kind: 'replace', nodeId }, () => {});
}

describe('the start of a node that replaces a voter', () => {
  it('leaves the disk of the voter usable while the replacement is not complete', () => {
    const { cluster, leader, followers } = readyCluster();
    const [node] = followers;
    const original = cluster.disks.get(node);
    if (original === undefined) throw new Error('no disk');
    cluster.kill(node);
    // The new node gets the log, but the leader never hears that it has caught up.
    cluster.arrivals = (from, _to, packet) => {
      const isAcceptance = packet?.kind === 'raft' && packet.message.kind === 'append-reply' && packet.message.accepted;
      return from === node && isAcceptance ? [] : [1];
    };
    beginReplacement(cluster, node);
    cluster.time.advance(3_000);
    expect(cluster.runtime(node).status()).toMatchObject({ role: 'learner', leader });

    cluster.kill(node);
    cluster.arrivals = () => [1];
    cluster.disks.set(node, original);
    cluster.start(node);
    cluster.time.until(() => cluster.runtime(node).isReady || cluster.failures(node).length > 0, 20_000, 'a verdict');

    expect(cluster.failures(node)).toEqual([]);
  });

  it('does not free the locks of a former process that may be cut off, before their holder has given up', () => {
    const { cluster, leader, followers } = readyCluster();
    const [node] = followers;
    const former = new Holder(cluster, node).get('job');
    const next = new Holder(cluster, leader);
    next.ask('job');
    // The cluster cannot tell this from a process that is cut off. Its clock goes on, and so does its hold.
    cluster.kill(node);

    beginReplacement(cluster, node);
    cluster.time.until(() => next.isHeld, 20_000, 'the lock is granted again');

    expect(former.isHeld).toBe(false);
    cluster.untilReady();
  });

  it('is awaited by a session of the new process, which the table would refuse before', () => {
    const { cluster, followers } = readyCluster();
    const [node] = followers;
    // The start is recorded only when this lock has expired, long after the new process has found the leader.
    new Holder(cluster, node).get('job');
    cluster.kill(node);
    beginReplacement(cluster, node);

    const early = new TestClient(cluster.runtime(node), { nonce: 'e'.repeat(32) });
    cluster.time.until(() => early.opening !== undefined, 20_000, 'the session is opened or refused');

    expect(early.opening).toEqual({ ok: true, session: expect.any(Number) });
    expect(grantedTo(cluster, early, 'job')).toBeGreaterThan(0);
  });
});

describe('a node whose id the lock table has no room for', () => {
  it('joins, restarts and takes locks, and says what it lacks', () => {
    const limits = { table: { ...defaultNodeLimits.table, nodesMax: 3 } };
    const cluster = clusterWith(['a', 'b', 'c'], ['d'], { limits });
    const logged: string[] = [];
    cluster.logged = (nodeId, text) => nodeId === 'd' && logged.push(text);

    ask(cluster, add('d'));
    cluster.untilReady(['d']);
    cluster.kill('d');
    cluster.start('d');
    cluster.untilReady(['d']);

    expect(grantedTo(cluster, openOn(cluster, 'd', 1), 'job')).toBeGreaterThan(0);
    expect(logged).toContainEqual(expect.stringContaining('no room to record another node id'));
  });
});
