import { describe, expect, it } from 'vitest';
import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { SimulatedCluster } from '../../../src/testing/index.ts';
import { grantedTo, openOn, readyCluster, three } from '../client.ts';
import { recorded, ttlMax } from '../founded-cluster.ts';
import { ask, clusterWith, standby } from '../member-cluster.ts';

const five = [...three, 'd', 'e'];

const termOf = (cluster: SimulatedCluster): number => cluster.runtime(cluster.leader() ?? '').status().term;

/** Asks the leader for a transfer, and lets the election end. */
function transfer(cluster: SimulatedCluster, to?: string, term = termOf(cluster)): AdminOutcome {
  const outcome = ask(cluster, { kind: 'transfer', term, to });
  cluster.time.advance(100);
  return outcome;
}

const refusal = (code: string, text: string): unknown => ({
  ok: false,
  failure: { code, text: expect.stringContaining(text) },
});

/** A cluster that a node with the option `avoidLeadership` has just begun to lead. `others` have the option too. */
function ledByAvoiding(nodeIds: readonly string[], others: readonly string[] = []): SimulatedCluster {
  const cluster = new SimulatedCluster(nodeIds);
  for (const id of nodeIds) cluster.avoidingLeadership.add(id);
  cluster.startAll();
  cluster.untilReady();
  cluster.time.advance(2_000);
  transfer(cluster, 'a');
  for (const id of nodeIds.filter((each) => each !== 'a' && !others.includes(each))) {
    cluster.avoidingLeadership.delete(id);
  }
  return cluster;
}

/** Options and releases change only with a new process. */
function restart(cluster: SimulatedCluster, nodeId: string): void {
  cluster.kill(nodeId);
  cluster.start(nodeId);
}

/** The longest time that a grant took, over this many milliseconds of locking at the node a. */
function slowestGrant(cluster: SimulatedCluster, ms: number): number {
  const client = openOn(cluster, 'a', 99, { ttlMs: 3_600_000 });
  let slowest = 0;
  for (const end = cluster.time.now + ms; cluster.time.now < end; cluster.time.advance(200)) {
    const askedAt = cluster.time.now;
    client.release('probe', grantedTo(cluster, client, 'probe'));
    slowest = Math.max(slowest, cluster.time.now - askedAt);
  }
  return slowest;
}

describe('a transfer of leadership', () => {
  it('goes to the named voter in one election, and locks stay held', () => {
    const { cluster, leader, followers } = readyCluster();
    const holder = openOn(cluster, leader, 1);
    grantedTo(cluster, holder, 'x');
    const term = termOf(cluster);

    expect(transfer(cluster, followers[1])).toEqual({ ok: true });

    expect([cluster.leader(), termOf(cluster)]).toEqual([followers[1], term + 1]);
    expect([holder.ended_, holder.takenAway]).toEqual([undefined, []]);
  });

  it('without a name goes to a voter that answers, and a repeated request changes nothing', () => {
    const { cluster, leader, followers } = readyCluster();
    cluster.cut(leader, followers[0]);
    const term = termOf(cluster);

    expect([transfer(cluster), transfer(cluster, undefined, term)]).toEqual([{ ok: true }, { ok: true }]);

    expect([cluster.leader(), termOf(cluster)]).toEqual([followers[1], term + 1]);
  });

  it.each<[string, (cluster: SimulatedCluster, nodeId: string) => void]>([
    ['does not answer', (cluster, id) => cluster.pause(id)],
    ['has too little disk space', (cluster, id) => Object.assign(cluster.disks.get(id) ?? {}, { bytesFree: 1 })],
    ['waits for its disk', (cluster, id) => cluster.diskMs.set(id, 1e9)],
    [
      'is not connected to a majority',
      (cluster, id) => {
        for (const other of cluster.followers().filter((each) => each !== id)) {
          cluster.cut(id, other);
          cluster.breakLink(id, other);
        }
      },
    ],
    [
      'has the option avoidLeadership',
      (cluster, id) => {
        cluster.avoidingLeadership.add(id);
        restart(cluster, id);
      },
    ],
  ])('to a voter that %s is refused, and the leader stays', (reason, impair) => {
    const cluster = clusterWith(five);
    const [leader = '', term, [target = '']] = [cluster.leader(), termOf(cluster), cluster.followers()];
    impair(cluster, target);
    openOn(cluster, leader, 1);
    cluster.time.advance(2_000);

    expect(transfer(cluster, target)).toEqual(refusal('NOT_READY', `${target} ${reason}`));

    expect([cluster.leader(), termOf(cluster)]).toEqual([leader, term]);
  });

  it('is refused for a standby, a stranger and the only voter', () => {
    const cluster = clusterWith(['a'], ['b']);
    ask(cluster, standby('b'));

    expect(transfer(cluster, 'b')).toEqual(refusal('INVALID_ARGUMENT', 'b is not a voter'));
    expect(transfer(cluster, 'z')).toEqual(refusal('INVALID_ARGUMENT', 'name one of a'));
    expect(transfer(cluster)).toEqual(refusal('INVALID_ARGUMENT', 'the only voter'));
  });

  it('in a fleet is refused while the voter would let new sessions wait', () => {
    const cluster = recorded(three);
    const [target = ''] = cluster.followers();
    restart(cluster, target);
    cluster.time.advance(1_000);

    expect(transfer(cluster, target)).toEqual(refusal('NOT_READY', `${target} has just started`));
    cluster.time.advance(ttlMax);
    expect(transfer(cluster, target)).toEqual({ ok: true });
  });
});

describe('a leader that avoids leadership', () => {
  it('hands it to the only voter without the option, in one election and with no long pause', () => {
    const cluster = ledByAvoiding(three, ['b']);
    const term = termOf(cluster);
    restart(cluster, 'c');

    expect(slowestGrant(cluster, 10_000)).toBeLessThan(300);
    expect([cluster.leader(), termOf(cluster)]).toEqual(['c', term + 1]);
  });

  it('stays if all voters have the option, and says so once', () => {
    const cluster = ledByAvoiding(three, three);
    const term = termOf(cluster);
    const lines: string[] = [];
    cluster.logged = (_, text) => void (text.includes('avoids leadership') && lines.push(text));

    expect(slowestGrant(cluster, 20_000)).toBeLessThan(50);
    expect([cluster.leader(), termOf(cluster)]).toEqual(['a', term]);
    expect(lines).toEqual([expect.stringContaining('b has the option avoidLeadership')]);
  });

  it('stays while the voter without the option is cut off, and hands on when that is back', () => {
    const cluster = ledByAvoiding(three, ['b']);
    const term = termOf(cluster);
    restart(cluster, 'c');
    cluster.isolate('c');

    expect(slowestGrant(cluster, 20_000)).toBeLessThan(50);
    expect([cluster.leader(), termOf(cluster)]).toEqual(['a', term]);
    cluster.heal();
    cluster.time.advance(5_000);
    expect([cluster.leader(), termOf(cluster)]).toEqual(['c', term + 1]);
  });

  it('delays no grant for a voter that answers but lags behind the log, and hands on when that has caught up', () => {
    const cluster = ledByAvoiding(three, ['b']);
    const term = termOf(cluster);
    // Heartbeats and questions still arrive at once, so only the log shows that the voter is slow.
    cluster.linkMs = (_from, to, packet) =>
      to === 'c' && packet?.kind === 'raft' && packet.message.kind === 'append' ? 3_000 : 1;
    openOn(cluster, 'a', 1);
    restart(cluster, 'c');

    expect(slowestGrant(cluster, 20_000)).toBeLessThan(50);
    expect([cluster.leader(), termOf(cluster)]).toEqual(['a', term]);
    cluster.linkMs = () => 1;
    cluster.time.advance(10_000);
    expect([cluster.leader(), termOf(cluster)]).toEqual(['c', term + 1]);
  });

  it('tries less and less often if transfers fail', () => {
    const cluster = ledByAvoiding(three);
    restart(cluster, 'b');
    let attempts = 0;
    cluster.arrivals = (_from, _to, packet) => {
      if (packet?.kind !== 'raft' || packet.message.kind !== 'timeout-now') return [1];
      attempts += 1;
      return [];
    };

    cluster.time.advance(120_000);

    expect(cluster.leader()).toBe('a');
    expect(attempts).toBeGreaterThan(2);
    expect(attempts).toBeLessThan(8);
  });
});
