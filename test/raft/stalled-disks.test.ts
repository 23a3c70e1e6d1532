import { describe, expect, test } from 'vitest';
import type { MemberId } from '../../raft/index.ts';
import { CoreCluster } from './core-cluster.ts';
import { logOf } from './entries.ts';
import { electionTimeout, heartbeatInterval, type Node, type NodeOptions, stallTolerance } from './node.ts';

const three = ['a', 'b', 'c'];
const five = [...three, 'd', 'e'];

/** `a` leads, and all have its whole log. */
function led(ids: readonly MemberId[], options: NodeOptions = {}): { cluster: CoreCluster; leader: Node } {
  const cluster = CoreCluster.of(ids, options);
  const leader = cluster.elect('a');
  cluster.wait(heartbeatInterval);
  return { cluster, leader };
}

function pause(cluster: CoreCluster, ...ids: readonly MemberId[]): void {
  for (const id of ids) cluster.node(id).syncsAtOnce = false;
}

function resume(cluster: CoreCluster, ...ids: readonly MemberId[]): void {
  for (const node of ids.map((id) => cluster.node(id))) {
    node.syncsAtOnce = true;
    node.sync().step({ kind: 'disk-stalled', stalled: false });
  }
  cluster.settle();
}

/** The leader begins a write that does not end, and then reports the stall. The disks of `later` pause in between. */
function stall(cluster: CoreCluster, later: readonly MemberId[] = []): void {
  pause(cluster, 'a');
  cluster.node('a').propose('x');
  cluster.wait(electionTimeout / 2);
  pause(cluster, ...later);
  cluster.wait(electionTimeout / 2);
  cluster.node('a').turn({ kind: 'disk-stalled', stalled: true }, { kind: 'tick' });
  cluster.settle();
}

function confirmsHeartbeats(cluster: CoreCluster): boolean {
  const leader = cluster.node('a').step({ kind: 'read', id: 7, leadershipOnly: true });
  cluster.settle();
  return leader.reads.splice(0).at(-1)?.kind === 'confirmed';
}

/** The host of `gone` refuses each connection that the leader dials meanwhile. */
function waitWithout(cluster: CoreCluster, gone: MemberId, ms: number): void {
  cluster.isolate(gone);
  for (let rest = ms; rest > 0; rest -= 250) {
    cluster.node('a').step({ kind: 'unreachable', peer: gone, refused: true });
    cluster.wait(250);
  }
}

describe('a leader whose disk has stalled', () => {
  test('falls silent as soon as the others have stored an empty entry, and steps down an election timeout later (S77)', () => {
    const { cluster, leader } = led(three);
    stall(cluster);

    const confirms = confirmsHeartbeats(cluster);
    leader.propose('after', 2).wait(electionTimeout - 50);
    const [sent, before] = [leader.outbox.length, leader.status.role];
    leader.pass(50);

    expect(leader.proposals.map(({ kind }) => kind)).toEqual(['accepted', 'refused']);
    expect([confirms, sent]).toEqual([false, 0]);
    expect([before, leader.status.role]).toEqual(['leader', 'follower']);
  });

  test('has a successor as soon as it has stepped down', () => {
    const { cluster } = led(three);
    stall(cluster);

    cluster.wait(electionTimeout);

    expect(cluster.leaders()).toEqual(['b']);
  });

  test.each([
    { ids: ['a'], paused: [] },
    { ids: three, paused: ['b'] },
    { ids: three, paused: ['b', 'c'] },
    { ids: five, paused: ['d', 'e'] },
  ])('among $ids stays and confirms heartbeats if the disks of $paused pause soon after its own', ({ ids, paused }) => {
    const { cluster, leader } = led(ids);
    stall(cluster, paused);

    cluster.wait(stallTolerance - 50);
    const confirms = confirmsHeartbeats(cluster);
    resume(cluster, ...paused, 'a');
    cluster.wait(2 * electionTimeout);

    expect(confirms).toBe(true);
    expect(leader.status).toMatchObject({ role: 'leader', term: 1, commitIndex: leader.status.lastIndex });
  });

  test.each([[['a']], [three]])(
    'among %j gives up after its tolerance for a stall, although nobody can replace it',
    (ids) => {
      const { cluster, leader } = led(ids);
      stall(cluster, ids);

      cluster.wait(stallTolerance);
      const confirms = confirmsHeartbeats(cluster);
      cluster.wait(electionTimeout);

      expect([confirms, leader.status.role]).toEqual([false, 'follower']);
    },
  );

  test('makes way when the other disks resume without its own', () => {
    const { cluster } = led(three);
    stall(cluster, ['b', 'c']);
    cluster.wait(10 * electionTimeout);

    resume(cluster, 'b', 'c');
    cluster.wait(3 * electionTimeout);

    expect(cluster.leaders()).toEqual([expect.stringMatching(/[bc]/)]);
  });

  test('stays if a voter that would be needed has no process', () => {
    const { cluster } = led(three);
    waitWithout(cluster, 'c', 250);
    stall(cluster);

    waitWithout(cluster, 'c', 10 * electionTimeout);

    expect(confirmsHeartbeats(cluster)).toBe(true);
  });

  test('makes way if that voter is only silent, because it may reach the others', () => {
    const { cluster } = led(three);
    cluster.connect(['a', 'b'], ['b', 'c']);
    stall(cluster);

    cluster.wait(3 * electionTimeout);

    expect(cluster.leaders()).toEqual(['b']);
  });

  test('makes way if that voter needs a snapshot', () => {
    const { cluster, leader } = led(three);
    cluster.isolate('c');
    leader.propose('missed');
    cluster.settle();
    leader.step({ kind: 'compact', index: 2 }).step({ kind: 'unreachable', peer: 'c', refused: false });
    cluster.heal();
    stall(cluster);

    cluster.wait(3 * electionTimeout);

    expect(leader.snapshots).toEqual(['c']);
    expect(cluster.leaders()).toEqual(['b']);
  });

  test('does not take a pause of its own process for silence of the others', () => {
    const { cluster, leader } = led(three);
    stall(cluster, ['b', 'c']);
    for (const id of ['b', 'c']) cluster.node(id).step({ kind: 'disk-stalled', stalled: true });

    leader.pass(2 * electionTimeout);
    cluster.wait(5 * electionTimeout);

    expect(confirmsHeartbeats(cluster)).toBe(true);
  });

  test('confirms heartbeats while its own removal cannot be committed', () => {
    const { cluster, leader } = led(three);
    leader.step({ kind: 'change-members', id: 1, change: { kind: 'set-voters', voters: ['b', 'c'], demoted: [] } });
    while (leader.status.configIndex < 3) cluster.round();
    pause(cluster, ...three);

    cluster.wait(5 * electionTimeout);

    expect(leader.status.configuration).toMatchObject({ voters: [{ id: 'b' }, { id: 'c' }], outgoing: [] });
    expect(confirmsHeartbeats(cluster)).toBe(true);
  });

  test('adds one entry in a pause, however many proposals and transfers it gets', () => {
    const { cluster, leader } = led(three);
    stall(cluster, ['b']);
    const { lastIndex } = leader.status;

    for (let id = 1; id < 20; id += 1) {
      leader.propose('x', id).step({ kind: 'transfer', to: 'c' });
      cluster.wait(electionTimeout);
    }

    expect(leader.status).toMatchObject({ role: 'leader', term: 1, lastIndex: lastIndex + 1 });
  });

  test('adds no entry while the others still lack an earlier one', () => {
    const { cluster, leader } = led(three);
    pause(cluster, 'b');
    stall(cluster);

    cluster.wait(5 * electionTimeout);

    expect(leader.status).toMatchObject({ role: 'leader', lastIndex: 2 });
  });

  test('in the write of its empty entry adds no other, until something is proposed', () => {
    const { cluster, leader } = led(three);
    stall(cluster);
    leader.sync(1).step({ kind: 'disk-stalled', stalled: false });
    cluster.wait(electionTimeout);

    leader.step({ kind: 'disk-stalled', stalled: true });
    cluster.wait(5 * electionTimeout);
    const idle = leader.status;
    leader.propose('y', 1);
    cluster.wait(3 * electionTimeout);

    expect(idle).toMatchObject({ role: 'leader', durableIndex: 2, lastIndex: 3 });
    expect(cluster.leaders()).toEqual([expect.stringMatching(/[bc]/)]);
  });
});

test('a new leader stays while the others have only its entries of earlier terms, and write the first of its own', () => {
  const cluster = CoreCluster.of(three, { entries: logOf([1, 1]) });
  const leader = cluster.node('a').step({ kind: 'campaign' });
  while (leader.status.role !== 'leader') cluster.round();
  pause(cluster, 'b', 'c');

  cluster.wait(20 * electionTimeout);

  expect(leader.status).toMatchObject({ role: 'leader', commitIndex: 0, progress: [{ match: 2 }, { match: 2 }] });
});

describe('a leadership transfer beside paused disks', () => {
  test.each([
    { ids: three, paused: ['a', 'b'] },
    { ids: three, paused: ['c'] },
    { ids: five, paused: ['b', 'd', 'e'] },
  ])('does not begin if those of $paused among $ids have paused unnoticed', ({ ids, paused }) => {
    const { cluster, leader } = led(ids);
    pause(cluster, ...paused);

    leader.step({ kind: 'transfer', to: 'c' });
    const confirms = confirmsHeartbeats(cluster);
    cluster.wait(electionTimeout);
    resume(cluster, ...paused);
    cluster.wait(electionTimeout);

    expect(confirms).toBe(true);
    expect(cluster.delivered.filter(({ kind }) => kind === 'timeout-now')).toEqual([]);
    expect(leader.status).toMatchObject({ role: 'leader', term: 1 });
  });

  test('adds no entries until a slow target has had time to write its vote', () => {
    const { cluster, leader } = led(three);
    pause(cluster, 'c');
    leader.step({ kind: 'transfer', to: 'c' });
    cluster.wait(0.8 * electionTimeout);
    cluster.node('c').sync();
    cluster.settle().wait(1.6 * electionTimeout);

    leader.propose('x', 1).step({ kind: 'transfer', to: 'b' });
    leader.turn({ kind: 'disk-stalled', stalled: true }, { kind: 'tick' });
    resume(cluster, 'c');

    expect(leader.proposals).toMatchObject([{ kind: 'refused', reason: 'transferring' }]);
    expect(cluster.leaders()).toEqual(['c']);
  });

  test('does not begin if the test of the disks ends after its time, even before the next tick', () => {
    const { cluster, leader } = led(three);
    leader.step({ kind: 'transfer', to: 'c' });

    leader.now += electionTimeout;
    cluster.settle();

    expect(leader.status).toMatchObject({ role: 'leader', commitIndex: 2 });
  });

  test('begins at once if the leader leaves in any case', () => {
    const { cluster, leader } = led(three);
    pause(cluster, 'a', 'b');
    leader.step({ kind: 'transfer', to: 'c' });
    cluster.settle();

    leader.step({ kind: 'transfer', to: 'c', isFinal: true });

    expect(leader.sent('timeout-now')).toMatchObject([{ to: 'c' }]);
  });

  test('does not delay the replacement of a leader that is making way', () => {
    const { cluster, leader } = led(three);
    stall(cluster);

    leader.step({ kind: 'transfer', to: 'c' }).wait(electionTimeout);

    expect(leader.outbox).toMatchObject([{ kind: 'timeout-now' }]);
    expect(leader.status.role).toBe('follower');
  });
});
