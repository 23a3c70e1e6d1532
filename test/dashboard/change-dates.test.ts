import { expect, it } from 'vitest';
import { MemoryDisk } from '../../storage/index.ts';
import { clusterWith } from '../node/member-cluster.ts';

it('the entries that date changes of the members do not fill the log while a change is refused', () => {
  const cluster = clusterWith(['a', 'b', 'c', 'd', 'e']);
  const leader = cluster.runtime(cluster.leader() ?? '');
  const [lost = '', moved = ''] = cluster.followers();
  cluster.kill(lost);
  cluster.disks.set(lost, new MemoryDisk());
  cluster.start(lost);
  cluster.time.advance(10_000);
  cluster.isolate(lost);
  leader.administer({ kind: 'replace', nodeId: lost }, () => undefined);
  cluster.time.advance(500);
  cluster.kill(lost);
  // The new address is refused in each sweep, because the replacement never ends.
  cluster.kill(moved);
  cluster.addresses.set(moved, 'elsewhere:1');
  cluster.start(moved);
  cluster.time.advance(20_000);
  const { commitIndex } = leader.status();

  cluster.time.advance(20_000);

  expect(leader.status().commitIndex).toBe(commitIndex);
});
