// A store of the shape that many libraries ask for: key, owner and TTL. It keeps nothing in its process, so one request can
// take a key, and a later one on another machine can renew or release it.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Holdfast } from 'holdfast';

// An answer can take so long that its time is over, and another owner has the key.
const isUsable = (term) => term !== null && term.remaining() > 0;

const createStore = (holdfast) => ({
  /** Resolves to the fencing token, or to null if the owner cannot rely on the key. `ttl` should be 500 ms or more. */
  async acquire(key, owner, ttl) {
    const term = await holdfast.createLease(key, owner).tryAcquire({ expireAfter: ttl });
    return isUsable(term) ? term.fencingToken : null;
  },
  /** Resolves to false if the owner does not have the key. */
  async renew(key, owner, ttl) {
    return isUsable(await holdfast.createLease(key, owner).extend({ expireAfter: ttl }));
  },
  release(key, owner) {
    return holdfast.createLease(key, owner).release();
  },
  async isTaken(key) {
    return (await holdfast.inspect(key)).holders.length > 0;
  },
});

const directory = await mkdtemp(join(tmpdir(), 'holdfast-example-'));
const node = await Holdfast.open({ dataDir: join(directory, 'data') });
const [checkout, payment] = [createStore(node), createStore(node)];

console.log('order-1 has the cart with token', await checkout.acquire('cart/7', 'order-1', 30_000));
assert.equal(await checkout.acquire('cart/7', 'order-2', 30_000), null);
assert.equal(await payment.renew('cart/7', 'order-1', 60_000), true);
assert.equal(await payment.release('cart/7', 'order-2'), false);
assert.equal(await payment.release('cart/7', 'order-1'), true);
assert.equal(await checkout.isTaken('cart/7'), false);

await node.close();
await rm(directory, { recursive: true });
