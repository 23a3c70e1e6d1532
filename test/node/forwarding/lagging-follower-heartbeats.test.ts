import { describe, expect, it } from 'vitest';
import { acquireWith, begun, exclusive } from '../../table/table-harness.ts';
import { grantedTo, openOn, readyCluster } from '../client.ts';

/** A holder and another session at a follower that gets no entries. The holder's lock was released by force. */
function revokedAtLaggingFollower() {
  const { cluster, leader, followers } = readyCluster();
  const [holder, neighbor] = [openOn(cluster, followers[0], 1), openOn(cluster, followers[0], 2)];
  const waiter = openOn(cluster, followers[1], 3);
  const token = grantedTo(cluster, holder, 'lock');
  const wait = waiter.acquire('lock');
  cluster.time.advance(200);
  cluster.cut(leader, followers[0], 'log');
  waiter.order({ kind: 'force-release', name: 'lock', token, actor: 'ops', reason: '' });
  cluster.time.until(() => waiter.answers.get(wait)?.kind === 'granted', 5_000, 'the next grant');
  return { cluster, holder, neighbor };
}

describe('a follower that lacks the revocation of a hold', () => {
  it('acknowledges no heartbeat of the holder, but those of other sessions', () => {
    const { cluster, holder, neighbor } = revokedAtLaggingFollower();
    const acknowledged: string[] = [];
    holder.beatAcknowledged = (counter) => void acknowledged.push(`holder ${counter}`);
    neighbor.beatAcknowledged = (counter) => void acknowledged.push(`neighbor ${counter}`);

    for (const counter of [1, 2, 3]) {
      holder.beat(counter);
      neighbor.beat(counter);
      cluster.time.advance(2_000);
    }

    expect(holder.takenAway).toEqual([]);
    expect(acknowledged).toEqual(['neighbor 1', 'neighbor 2', 'neighbor 3']);
  });

  it('keeps only the newest acknowledgement of the holder', () => {
    const { cluster, holder } = revokedAtLaggingFollower();
    const acknowledged: number[] = [];
    holder.beatAcknowledged = (counter) => void acknowledged.push(counter);
    for (const counter of [1, 2, 3]) {
      holder.beat(counter);
      cluster.time.advance(100);
    }

    cluster.heal();
    cluster.time.advance(5_000);

    expect(acknowledged).toEqual([3]);
  });

  it('acknowledges them after it has caught up and told the holder', () => {
    const { cluster, holder } = revokedAtLaggingFollower();
    const acknowledged: { counter: number; revoked: number }[] = [];
    holder.beatAcknowledged = (counter) => void acknowledged.push({ counter, revoked: holder.takenAway.length });
    holder.beat(1);
    cluster.time.advance(100);

    cluster.heal();
    cluster.time.until(() => acknowledged.length === 1, 5_000, 'the first acknowledgement');
    holder.beat(2);
    cluster.time.until(() => acknowledged.length === 2, 1_000, 'the second acknowledgement');

    expect(acknowledged).toEqual([
      { counter: 1, revoked: 1 },
      { counter: 2, revoked: 1 },
    ]);
  });
});

it('a follower that lacks the end of a hold by its maxHold acknowledges the heartbeats of the holder', () => {
  const { cluster, leader, followers } = readyCluster();
  const [holder, waiter] = [openOn(cluster, followers[0], 1), openOn(cluster, followers[1], 2)];
  const follower = cluster.runtime(followers[0]);
  follower.submit(acquireWith({ holdMsMax: 3_000 }, undefined, [holder.session, 1], exclusive('lock')));
  cluster.time.until(() => holder.answers.has(1), 5_000, 'the grant');
  follower.submit(begun([holder.session, 2], { name: 'lock', token: holder.token(1) }));
  const wait = waiter.acquire('lock');
  cluster.time.advance(200);
  cluster.cut(leader, followers[0], 'log');
  cluster.time.until(() => waiter.answers.get(wait)?.kind === 'granted', 5_000, 'the next grant');
  const acknowledged: number[] = [];
  holder.beatAcknowledged = (counter) => void acknowledged.push(counter);

  holder.beat(1);
  cluster.time.advance(1_000);

  expect(acknowledged).toEqual([1]);
});
