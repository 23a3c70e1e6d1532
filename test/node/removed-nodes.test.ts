import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { three } from './client.ts';
import { fleetOf, join, recorded } from './founded-cluster.ts';
import { ask, clusterWith, force, membersOf, policy, standby } from './member-cluster.ts';

const codesOf = (cluster: SimulatedCluster, nodeId: string): readonly string[] =>
  cluster.failures(nodeId).map(({ code }) => code);

const limits = { checkpointEntries: 30, keptEntries: 1 } as const;

/** The node will get a snapshot from before its admission, but no message with a later configuration. */
function withholdAdmission(cluster: SimulatedCluster, nodeId: string): void {
  for (let n = 0; n < limits.checkpointEntries; n += 1) ask(cluster, policy({ deadAfterMs: 60_000 + n }));
  cluster.arrivals = (_, to, packet) => {
    const entries = packet?.kind === 'raft' && 'entries' in packet.message ? packet.message.entries : [];
    return to === nodeId && entries.some(({ kind }) => kind === 'configuration') ? [] : [1];
  };
}

describe('a leader that has removed itself', () => {
  it.each<[string, () => SimulatedCluster]>([
    ['members', () => clusterWith(['a', 'b', 'c', 'd'])],
    ['founders', () => fleetOf('d', 'e')],
  ])('stops as removed after a restart, although no checkpoint has its start (%s)', (_, clusterOf) => {
    const cluster = clusterOf();
    const leader = cluster.leader() ?? '';
    ask(cluster, force(leader));
    cluster.time.advance(100);
    cluster.kill(leader);

    cluster.start(leader);
    cluster.time.advance(5_000);

    expect(codesOf(cluster, leader)).toEqual(['REMOVED']);
  });
});

describe('a new member that has data, but not yet its admission,', () => {
  function catchingUpInFleet(prepare: (cluster: SimulatedCluster) => void = () => {}): SimulatedCluster {
    const cluster = recorded(three, (each) => {
      for (const id of three) each.limitsOf.set(id, limits);
    });
    withholdAdmission(cluster, 'd');
    prepare(cluster);
    ask(cluster, join('d'));
    cluster.join('d');
    cluster.time.until(() => cluster.runtime('d').status().members.length === 3, 5_000, 'd has the first members');
    return cluster;
  }

  it('stops when a fleet removes it, so that its process asks for a place again', () => {
    const cluster = catchingUpInFleet();

    ask(cluster, { kind: 'leave', nodeId: 'd' });
    cluster.time.advance(8_000);

    expect(codesOf(cluster, 'd')).toEqual(['REMOVED']);
  });

  it('goes on in a fleet while it has a leader, although a voter that lags refuses it', () => {
    const cluster = catchingUpInFleet((each) => each.isolate(each.followers()[0] ?? ''));

    cluster.time.advance(20_000);

    expect([codesOf(cluster, 'd'), membersOf(cluster)]).toEqual([[], '(d) a b c']);
  });

  it('can be added again after an administrator has removed it', () => {
    const cluster = clusterWith(three, ['d'], { limits });
    withholdAdmission(cluster, 'd');
    cluster.runtime(cluster.leader() ?? '').administer(standby('d'), () => {});
    cluster.time.until(() => cluster.runtime('d').status().members.length === 3, 5_000, 'd has the first members');
    ask(cluster, force('d'));
    // The members forget that it has asked to join while it was blank.
    for (const id of three) cluster.kill(id);
    cluster.startAll();
    cluster.arrivals = () => [1];
    cluster.time.advance(8_000);

    expect([ask(cluster, standby('d')), codesOf(cluster, 'd')]).toEqual([{ ok: true }, []]);
  });
});
