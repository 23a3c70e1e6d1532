import { describe, expect, it } from 'vitest';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { three } from '../client.ts';
import { fleetOf, join, recorded } from '../founded-cluster.ts';
import { ask, clusterWith, force, membersOf, policy, standby } from '../member-cluster.ts';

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

  it('goes on in a fleet while it has no leader, although a voter that lags refuses it', () => {
    const cluster = catchingUpInFleet((each) => each.isolate(each.followers()[0] ?? ''));

    cluster.cut(cluster.leader() ?? '', 'd');
    cluster.time.advance(10_000);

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

describe('a voter with a new disk that has data, but not yet its admission,', () => {
  /** Of five voters, one lags and knows only the former disk. `crashing` are the leader and a voter that is current. */
  function beingReplaced(): { cluster: SimulatedCluster; replaced: string; crashing: readonly string[] } {
    const five = ['a', 'b', 'c', 'd', 'e'];
    const cluster = recorded(five, (each) => {
      for (const id of five) each.limitsOf.set(id, limits);
    });
    const leader = cluster.leader() ?? '';
    const [replaced = '', lagging = '', crashing = '', survivor = ''] = cluster.followers();
    withholdAdmission(cluster, replaced);
    for (const id of [leader, crashing, survivor]) cluster.cut(id, lagging);
    cluster.kill(replaced);
    cluster.disks.get(replaced)?.wipe();
    cluster.join(replaced);
    cluster.time.until(() => membersOf(cluster).includes(`(${replaced})`), 10_000, 'the replacement begins');
    cluster.time.until(() => cluster.runtime(replaced).status().members.length === 5, 5_000, 'it has a snapshot');
    return { cluster, replaced, crashing: [leader, crashing] };
  }

  it('gets its vote only when the admission has arrived', () => {
    const { cluster, replaced } = beingReplaced();

    cluster.time.advance(10_000);
    expect(membersOf(cluster)).toContain(`(${replaced})`);

    cluster.arrivals = () => [1];
    cluster.time.until(() => membersOf(cluster) === 'a b c d e', 10_000, 'the new disk votes');
  });

  it('goes on while there is no leader, although a voter that lags refuses it', () => {
    const { cluster, replaced, crashing } = beingReplaced();

    for (const id of crashing) cluster.kill(id);
    cluster.arrivals = () => [1];
    cluster.time.advance(8_000);
    cluster.heal();
    for (const id of crashing) cluster.start(id);
    cluster.time.advance(8_000);

    expect([codesOf(cluster, replaced), membersOf(cluster)]).toEqual([[], 'a b c d e']);
  });
});
