import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTestCluster } from 'holdfast/testing';
import { shipOrder } from './orders.mjs';

test('an order is not shipped while another copy works on it', async (t) => {
  const cluster = await createTestCluster();
  t.after(() => cluster.close());
  const [ship, next] = [t.mock.fn(), t.mock.fn()];
  await cluster.node('a').acquireLock('orders/7');

  await cluster.settle(shipOrder(cluster.node('b'), ship)({ params: { id: '7' } }, {}, next));

  assert.equal(next.mock.calls[0].arguments[0].statusCode, 503);
  assert.equal(ship.mock.callCount(), 0);
});
