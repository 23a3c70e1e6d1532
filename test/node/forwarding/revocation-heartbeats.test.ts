import { expect, it } from 'vitest';
import { grantedTo, openOn, readyCluster } from '../client.ts';

/** The holder is served by the leader. A session at a follower waits for its lock. */
function contended(holderAt: 'leader' | 'follower') {
  const { cluster, leader, followers } = readyCluster();
  const holder = openOn(cluster, holderAt === 'leader' ? leader : followers[0], 1);
  const waiter = openOn(cluster, followers[1], 2);
  const token = grantedTo(cluster, holder, 'lock');
  const wait = waiter.acquire('lock');
  cluster.time.advance(200);
  cluster.linkMs = () => 20;
  for (const id of followers) cluster.diskMs.set(id, 5);
  return { cluster, leader, followers, holder, waiter, token, wait };
}

it('acknowledges no heartbeat between a forced release at a follower and the notice to the holder', () => {
  const { cluster, holder, waiter, token, wait } = contended('leader');
  const noticesAtAcknowledgement: number[] = [];
  holder.beatAcknowledged = () => void noticesAtAcknowledgement.push(holder.takenAway.length);
  waiter.order({ kind: 'force-release', name: 'lock', token, actor: 'ops', reason: '' });
  cluster.time.until(() => waiter.answers.get(wait)?.kind === 'granted', 5_000, 'the next grant');

  cluster.linkMs = () => 1;
  holder.beat(1);
  cluster.time.advance(1_000);

  expect(noticesAtAcknowledgement).toEqual([1]);
});

it('acknowledges no heartbeat of a session that the restart of its node has ended there', () => {
  const { cluster, leader, followers, holder } = contended('follower');
  // Stands for a former process that still reaches the leader.
  expect(cluster.runtime(leader).attach(holder.session, '1'.padStart(32, '0'), holder)).toBeUndefined();
  cluster.diskMs.set(followers[1], 500);
  cluster.kill(followers[0]);
  const restarted = cluster.start(followers[0]);
  cluster.time.until(() => restarted.isReady, 10_000, 'the start is applied');
  expect(restarted.attach(holder.session, '1'.padStart(32, '0'), holder)).toBe('unknown');

  cluster.linkMs = () => 1;
  cluster.runtime(leader).beat(holder.session, 1);
  cluster.time.advance(1_000);

  expect(holder.acknowledged).toEqual([]);
});
