import { expect, it, vi } from 'vitest';
import { readyCluster } from '../node/client.ts';
import { clientAt } from './many-clients.ts';

function idleHolder() {
  const { cluster } = readyCluster();
  const client = clientAt(cluster, 'idle');
  cluster.time.advance(20_000);
  return { cluster, client };
}

it('an idle holder with a spare link sets fewer than five timers for each heartbeat', () => {
  const { cluster, client } = idleHolder();
  const after = vi.spyOn(client.clock, 'after');

  cluster.time.advance(60_000);

  expect([client.open().length, client.holds[0]?.isHeld]).toEqual([2, true]);
  expect(after.mock.calls.length / 30).toBeLessThan(5);
});

it.each([
  ['has ended', 1_100],
  ['has lost its peers', 8_000],
])('an idle holder replaces a spare link whose node %s', (fault, withinMs) => {
  const { cluster, client } = idleHolder();
  const [node, spare] = [client.node(), client.spare()];
  const [third = ''] = Object.keys(cluster.members).filter((id) => id !== node && id !== spare);
  // An election would wake the client by another view of its own node.
  const { term } = cluster.runtime(node).status();
  cluster.runtime(node).administer({ kind: 'transfer', term, to: node }, () => undefined);
  cluster.time.advance(13_000);

  if (fault === 'has ended') cluster.kill(spare);
  else for (const peer of [node, third]) cluster.cutOneWay(peer, spare);
  cluster.time.advance(withinMs);

  expect(client.open()).toEqual([node, third]);
});
