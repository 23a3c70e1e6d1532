import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTestCluster } from 'holdfast/testing';
import { shipOrder } from './orders.mjs';

test('an order is not shipped while another copy works on it', async (t) => {
  const cluster = await createTestCluster();
  t.after(() => cluster.close());
  const ship = t.mock.fn();
  const other = await cluster.node('a').acquireLock('orders/7');

  await assert.rejects(cluster.settle(shipOrder(cluster.node('b'), 7, ship)), { code: 'TIMEOUT' });
  assert.equal(ship.mock.callCount(), 0);

  await other.release();
  await cluster.settle(shipOrder(cluster.node('b'), 7, ship));
  assert.equal(ship.mock.callCount(), 1);
});
