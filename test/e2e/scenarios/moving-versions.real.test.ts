import { Holdfast, type NodeStatus } from 'holdfast';
import { expect, it } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/waiting.ts';
import { MixedCluster } from '../mixed-cluster.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

const ids = ['a', 'b', 'c'] as const;

/** Enough that every node writes a digest of its table into its journal. */
const grantsCompared = 40;

/** Where the node at `endpoint` says that the members are; it need not know a leader. */
async function addressesShownAt(endpoint: string): Promise<Readonly<Record<string, string>>> {
  await using client = await Holdfast.connect({ endpoints: [endpoint], requireLeader: false });
  const { members }: NodeStatus = await client.status();
  return Object.fromEntries(members.map(({ id, address }) => [id, address]));
}

it('a node of the release learns the new addresses of its peers, and so do its clients', async (context) => {
  const released = await builtRelease(commitOf['0.1.0']);
  if ('missing' in released) return context.skip(released.missing);
  const former = await entryOf(released.root);
  const ports = (await freePorts(2 * ids.length)).map((port) => `127.0.0.1:${port}`);
  const [atA = '', atB = '', atC = '', ...free] = ports;
  const first = { a: atA, b: atB, c: atC };
  await using cluster = new MixedCluster(first, released.root);
  await Promise.all([cluster.start('a', 'present'), cluster.start('b', 'present'), cluster.start('c', 'released')]);
  const given = { endpoints: Object.values(first), sessionTtl: 60_000 };
  await using client = await Holdfast.connect(given);
  await using formerClient = await former.Holdfast.connect(given);
  const kept = await client.acquireLock('kept');
  const keptByFormer = await formerClient.acquireLock('kept by a client of the release');
  // Only a leader of this version writes addresses.
  const leader = await until('a leader of this version', async () => {
    const { leader: found } = await client.status();
    if (found === 'c') await cluster.move('c', 'released');
    return found !== 'c' && found;
  });
  const follower = leader === 'a' ? 'b' : 'a';

  const [toFollower = '', toC = '', toLeader = ''] = free;
  const expected = { ...first, [follower]: toFollower };
  await cluster.move(follower, 'present', toFollower);
  const isKnownToC = async (): Promise<boolean> => {
    const shown = await addressesShownAt(first.c);
    return ids.every((id) => shown[id] === expected[id]);
  };
  await until('the node of the release shows the new address', isKnownToC);
  await cluster.move('c', 'released');
  expect(await addressesShownAt(first.c)).toEqual(expected);

  await cluster.move('c', 'present', toC);
  await cluster.move(leader, 'present', toLeader);
  for (const one of [client, formerClient]) {
    for (let grant = 0; grant < grantsCompared; grant += 1) {
      const handle = await one.acquireLock('after all moves', { timeout: 20_000 });
      await handle.release();
    }
  }

  expect([kept.isHeld, keptByFormer.isHeld]).toEqual([true, true]);
  expect(cluster.disagreements()).toEqual([]);
});
