import { expect, it } from 'vitest';
import { isLevelHeld, levelHold } from '../../../src/commands/index.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import { grantedTo, openOn } from '../../node/client.ts';
import { startSimulated } from '../../testing/start-simulated.ts';

const { name } = levelHold;
const why = { actor: 'anna', reason: 'a test' };

const calls: Readonly<Record<string, (provider: HoldfastProvider) => unknown>> = {
  createLock: (provider) => provider.createLock(name),
  acquireLock: (provider) => provider.acquireLock(name),
  tryAcquireLock: (provider) => provider.tryAcquireLock(name),
  acquireReadLock: (provider) => provider.acquireReadLock(name),
  acquireSemaphore: (provider) => provider.acquireSemaphore(name, 2),
  acquireAll: (provider) => provider.acquireAll([{ lock: name }]),
  changeSemaphoreLimit: (provider) => provider.changeSemaphoreLimit(name, 5),
  createLease: (provider) => provider.createLease(name, 'id'),
  createElection: (provider) => provider.createElection(name),
  createPartitions: (provider) => provider.createPartitions(name, 2),
  createRegister: (provider) => provider.createRegister(name),
  singleFlight: (provider) => provider.singleFlight(name, () => 1),
  stealLock: (provider) => provider.stealLock(name, why),
};

it('calls refuse the name of the freeze, so that holdLevel works after them', async () => {
  const { cluster } = await startSimulated({});
  const node = cluster.node('a');

  for (const [title, call] of Object.entries(calls)) {
    const settled = cluster.settle(Promise.try(call, node));
    await expect(settled, title).rejects.toMatchObject({ code: 'INVALID_NAME', outcome: 'not-applied' });
  }
  await cluster.settle(node.holdLevel());

  expect(isLevelHeld(await cluster.settle(node.inspect(name)))).toBe(true);
});

it('a lock of that name, which a client of 0.10.0 can take, can be released by force', async () => {
  const { cluster, simulation } = await startSimulated({});
  const node = cluster.node('a');
  grantedTo(simulation, openOn(simulation, 'b', 1, { isHome: false }), name);
  await expect(cluster.settle(node.holdLevel())).rejects.toMatchObject({ code: 'KIND_MISMATCH' });

  await cluster.settle(node.forceRelease(name, why));
  await cluster.settle(node.holdLevel());

  expect(isLevelHeld(await cluster.settle(node.inspect(name)))).toBe(true);
});
