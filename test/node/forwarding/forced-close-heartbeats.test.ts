import { describe, expect, it } from 'vitest';
import { grantedTo, openOn, readyCluster } from '../client.ts';

const oneWayMs = 20;

const forcedClose = (target: number) => ({ kind: 'end-session', target, actor: 'ops', reason: '' }) as const;

describe('a forced close of a session', () => {
  it.each([
    ['after', 500],
    ['before', 0],
  ])('ends the acknowledgements of its heartbeats if it reaches a new leader %s its first commit', (_, pauseMs) => {
    const { cluster, leader, followers } = readyCluster();
    const sites = followers.map((id, at) => {
      const [holder, operator] = [openOn(cluster, id, 2 * at + 1), openOn(cluster, id, 2 * at + 2)];
      grantedTo(cluster, holder, id);
      return { id, holder, operator };
    });
    const [first, second] = sites;
    if (first === undefined || second === undefined) throw new Error('there are two followers');
    const waits = new Map([
      [first.id, second.operator.acquire(first.id)],
      [second.id, first.operator.acquire(second.id)],
    ]);
    cluster.time.advance(200);
    cluster.linkMs = () => oneWayMs;
    for (const id of followers) cluster.diskMs.set(id, 5);
    cluster.kill(leader);
    const leads = (id: string): boolean => cluster.runtime(id).status().role === 'leader';
    cluster.time.until(() => followers.some(leads), 10_000, 'a leader is elected');
    const [{ id, holder }, { operator }] = leads(first.id) ? [first, second] : [second, first];
    cluster.time.advance(pauseMs);

    operator.order(forcedClose(holder.session));
    cluster.time.until(() => operator.answers.get(waits.get(id) ?? 0)?.kind === 'granted', 5_000, 'the next grant');
    // The reply to this heartbeat's round travels on another connection than the reply to the entry.
    cluster.linkMs = () => 1;
    holder.beat(1);
    cluster.time.advance(1_000);

    expect(holder.acknowledged).toEqual([]);
  });

  it.each([
    ['no close was requested', false],
    ['a close was refused long ago', true],
  ])('leaves sessions alive while the disks of the followers are slow, if %s', (_, wasRefused) => {
    const { cluster, leader, followers } = readyCluster();
    const [holder, neighbour] = [openOn(cluster, leader, 1), openOn(cluster, leader, 2)];
    const other = openOn(cluster, followers[0], 3);
    grantedTo(cluster, holder, 'lock');
    if (wasRefused) {
      const sequence = holder.order(forcedClose(holder.session));
      cluster.time.until(() => holder.answers.has(sequence), 1_000, 'the close is refused');
    }
    cluster.time.advance(2_000);
    for (const id of followers) cluster.diskMs.set(id, 11_000);
    other.acquire('another lock');
    cluster.time.advance(20);
    cluster.diskMs.clear();

    for (let counter = 1; counter <= 7; counter += 1) {
      for (const client of [holder, neighbour, other]) client.beat(counter);
      cluster.time.advance(2_000);
    }

    expect([holder.ended_, neighbour.ended_, other.ended_]).toEqual([undefined, undefined, undefined]);
  });

  it('does not delay the heartbeats of other sessions', () => {
    const { cluster, leader, followers } = readyCluster();
    const [holder, neighbour] = [openOn(cluster, leader, 1), openOn(cluster, leader, 2)];
    const operator = openOn(cluster, followers[0], 3);
    for (const id of followers) cluster.diskMs.set(id, 2_000);
    operator.order(forcedClose(holder.session));
    cluster.time.advance(50);

    neighbour.beat(1);
    cluster.time.advance(50);

    expect(neighbour.acknowledged).toEqual([1]);
  });
});
