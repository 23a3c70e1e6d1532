import { expect, it } from 'vitest';
import { createTestCluster } from '../../src/testing/public.ts';
import { grantedTo, openOn, readyCluster, TestClient } from '../node/client.ts';

/** A holder at a follower, which is told to move to the leader. */
function setUp() {
  const { cluster, leader, followers } = readyCluster();
  const [former] = followers;
  const { gateway } = cluster.connect('holder', 1, { endpoints: [`${former}:7400`], pingIntervalMs: 1_000 });
  const holder = new TestClient(gateway, { nonce: 'f'.repeat(32), isHome: false });
  cluster.time.until(() => holder.session > 0, 1_000, 'the session opens');
  const hold = { name: 'x', token: grantedTo(cluster, holder, 'x'), actor: 'ann', reason: 'it hangs' };
  const move = () => gateway.redirect({ endpoints: [`${leader}:7400`], isFixed: true });
  return { cluster, leader, former, gateway, holder, hold, move, operator: openOn(cluster, leader, 1) };
}

it('a holder that a forced release of 1,000 reads makes busy keeps its other locks', async () => {
  const cluster = await createTestCluster({ seed: 1, networkDelay: 2 });
  const operator = cluster.client('operator');
  const clients = ['one', 'two', 'three', 'four'].map((name) => cluster.client(name));
  const statuses = await cluster.settle(Promise.all(clients.map((client) => client.status())));
  const holder = clients[statuses.findIndex(({ role }) => role === 'follower')];
  if (holder === undefined) throw new Error('all clients are at the leader');
  const other = await cluster.settle(holder.acquireLock('other'));
  await cluster.settle(Promise.all(Array.from({ length: 1_000 }, () => holder.acquireReadLock('reads'))));
  await cluster.settle(operator.acquireLock('awaited'));
  // While this request is open, the holder cannot confirm the answers to later ones.
  holder.acquireLock('awaited').catch(() => undefined);
  await cluster.advance(65_000);
  const { role } = await cluster.settle(holder.status());

  await cluster.settle(operator.forceRelease('reads', { actor: 'ann', reason: 'they hang' }));
  await cluster.advance(5_000);

  expect([role, other.isHeld]).toEqual(['follower', true]);
  await cluster.close();
});

it('a revocation that the target reports before the last session is attached reaches the holder', () => {
  const { cluster, leader, former, gateway, holder, hold, move, operator } = setUp();
  const second = new TestClient(gateway, { nonce: 'e'.repeat(32), isHome: false });
  cluster.time.until(() => second.session > 0, 1_000, 'the session opens');
  cluster.cut('holder', former);
  operator.order({ kind: 'force-release', ...hold });
  cluster.time.advance(20);

  holder.beat(1);
  move();
  cluster.time.until(() => holder.acknowledged.length > 0, 200, 'a heartbeat counts');

  expect([gateway.server?.nodeId, holder.takenAway]).toMatchObject([leader, [{ token: hold.token }]]);
});

it('the former node serves while the target does not answer, and the move is made later', () => {
  const { cluster, leader, former, gateway, holder, move } = setUp();
  move();
  cluster.time.advance(2.5);
  cluster.cut('holder', leader);

  grantedTo(cluster, holder, 'y');
  cluster.time.advance(3_000);
  const meanwhile = gateway.server?.nodeId;
  cluster.heal();
  cluster.time.advance(1_000);

  expect([meanwhile, gateway.server?.nodeId, holder.ended_]).toEqual([former, leader, undefined]);
});

it('a session that has ended does not keep its client at a node that cannot tell it so', () => {
  const { cluster, former, gateway, holder } = setUp();
  cluster.time.advance(2_000);
  cluster.cutOneWay(cluster.leader() ?? '', former, 'log');
  cluster.time.advance(10_000);

  holder.acquire('y');
  cluster.time.advance(5_000);

  expect([gateway.server?.nodeId === former, holder.ended_]).toEqual([false, 'unknown']);
});
