import { Holdfast, type NodeStatus } from 'holdfast';
import { expect, it } from 'vitest';
import { lastRelease } from '../../formats/last-release.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { pollMsMax, until } from '../../support/waiting.ts';
import { disagreementsIn, lockHoldingNode, untilHolding } from '../lock-holding-node.ts';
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
  const released = await builtRelease(commitOf[lastRelease]);
  if ('missing' in released) return context.skip(released.missing);
  const release = released.root;
  const former = await entryOf(release);
  await using cluster = await ProcessCluster.prepare(ids, { program: lockHoldingNode() });
  await Promise.all([cluster.start('a'), cluster.start('b'), cluster.start('c', { release })].map(untilHolding));
  const client = await cluster.connect();
  await using formerClient = await former.Holdfast.connect({ endpoints: cluster.endpoints, sessionTtl: 60_000 });
  const kept = await client.acquireLock('kept');
  const keptByFormer = await formerClient.acquireLock('kept by a client of the release');
  const leader = await until('a leader of this version', async () => {
    const { leader: found } = await client.status();
    if (found === 'c') await untilHolding(cluster.restart('c', { release }));
    return found !== 'c' && found;
  });
  const follower = leader === 'a' ? 'b' : 'a';

  await untilHolding(cluster.move(follower));
  const expected = { ...cluster.members, [follower]: cluster.addressOf(follower) };
  const isKnownToC = async (): Promise<boolean> => {
    const shown = await addressesShownAt(cluster.addressOf('c'));
    return ids.every((id) => shown[id] === expected[id]);
  };
  await until('the node of the release shows the new address', isKnownToC);
  await untilHolding(cluster.restart('c', { release }));
  expect(await addressesShownAt(cluster.addressOf('c'))).toEqual(expected);

  await untilHolding(cluster.move('c'));
  await untilHolding(cluster.move(leader));
  for (const one of [client, formerClient]) {
    for (let grant = 0; grant < grantsCompared; grant += 1) {
      const handle = await one.acquireLock('after all moves', { timeout: pollMsMax });
      await handle.release();
    }
  }

  expect([kept.isHeld, keptByFormer.isHeld]).toEqual([true, true]);
  expect(disagreementsIn(cluster)).toEqual([]);
});
