import { expect, it, onTestFinished } from 'vitest';
import { ProviderWorld } from './provider-world.ts';

it('an oracle that reads the handle of a killed client does not renew its session', async () => {
  const world = new ProviderWorld(['a'], { seed: 1, ttlMs: 10_000 });
  onTestFinished(() => world.close());
  await world.found();
  const client = world.startClient('killed');
  const handle = await world.settle(client.provider.acquireLock('x'));
  client.clock.stepWall(3_600_000);
  world.killClient(client);
  await world.advance(7_000);

  expect(handle.isHeld).toBe(false);
  await world.advance(4_500);

  expect(await world.settle(world.hosts.node('a').tryAcquireLock('x'))).not.toBeNull();
});
