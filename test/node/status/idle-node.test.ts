import { expect, it, onTestFinished, vi } from 'vitest';
import { PeerRegistry } from '../../../src/node/peers/peer-registry.ts';
import { TableReader } from '../../../src/table/table-reader.ts';
import { ProviderWorld } from '../../sim/world/provider-world.ts';

function newWorld(): ProviderWorld {
  const world = new ProviderWorld(['a', 'b', 'c'], { seed: 1, ttlMs: 10_000 });
  onTestFinished(async () => {
    vi.restoreAllMocks();
    await world.close();
  });
  return world;
}

async function useAndRest(world: ProviderWorld): Promise<void> {
  await world.found();
  await world.settle(world.startClient('client').provider.acquireLock('x'));
  await world.advance(5_000);
}

it('idle nodes with a client compute neither their status, their quotas nor the addresses of members', async () => {
  const world = newWorld();
  world.cluster.checkMemo = undefined;
  await useAndRest(world);
  const spies = [
    ...world.nodeIds.map((nodeId) => vi.spyOn(world.cluster.runtime(nodeId), 'status')),
    vi.spyOn(TableReader.prototype, 'quotas'),
    vi.spyOn(PeerRegistry.prototype, 'provenProcess'),
  ];

  await world.advance(3_000);

  expect(spies.map(({ mock }) => mock.calls.length)).toEqual([0, 0, 0, 0, 0]);
});

it('a simulation compares each cached value of a node with a fresh one', async () => {
  const world = newWorld();
  const checked = new Set<string>();
  world.cluster.checkMemo = (name) => checked.add(name);

  await useAndRest(world);

  expect([...checked].sort()).toEqual(['addresses', 'checkpoint limits', 'introductions', 'quotas']);
});

it('a simulation fails if a node keeps the introduction of a peer that has died', async () => {
  const world = newWorld();
  await useAndRest(world);
  vi.spyOn(PeerRegistry.prototype, 'processesChanged').mockReturnValue();

  world.kill('a');

  await expect(world.advance(3_000)).rejects.toThrow('N4: a node uses outdated introductions');
});
