import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { assertSameLevels } from '../../../src/api/provider/administration.ts';
import { ClusterCalls } from '../../../src/api/provider/cluster-calls.ts';
import { isLevelHeld, knownLevels, levelHold } from '../../../src/commands/index.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import type { TestCluster } from '../../../src/testing/test-cluster.ts';
import { startSimulated } from '../../testing/start-simulated.ts';

/** What a node of the next release with a new level announces. */
const later = { min: knownLevels.min, max: knownLevels.max + 1 };

/** A cluster whose level is frozen. The nodes in `upgraded` know a higher level. */
async function frozen(upgraded: readonly string[], leader: string): Promise<TestCluster> {
  const { cluster } = await startSimulated({}, ({ levelsOf }) => {
    for (const id of upgraded) levelsOf.set(id, later);
  });
  await cluster.settle(cluster.node('a').holdLevel());
  await cluster.settle(cluster.node('a').transferLeader(leader));
  await cluster.advance(2_000);
  return cluster;
}

async function stateOf(cluster: TestCluster) {
  await cluster.advance(1_000);
  const node = cluster.node('a');
  return { isFrozen: isLevelHeld(await cluster.settle(node.inspect(levelHold.name))), level: node.status().level };
}

const refusalWith = (text: string) => ({
  code: 'UPGRADE_PENDING',
  outcome: 'not-applied',
  message: expect.stringContaining(text),
});

describe.each<readonly [string, (cluster: TestCluster) => HoldfastProvider]>([
  ['a node', (cluster) => cluster.node('b')],
  ['a client', (cluster) => cluster.client('operator')],
])('raiseLevel of %s', (_, providerOf) => {
  it.each(['a', 'c'])(
    'changes nothing while c runs an earlier release than the others, if %s leads',
    async (leader) => {
      const cluster = await frozen(['a', 'b'], leader);

      const raise = cluster.settle(providerOf(cluster).raiseLevel());

      await expect(raise).rejects.toMatchObject(refusalWith('c runs an earlier version'));
      expect(await stateOf(cluster)).toEqual({ isFrozen: true, level: knownLevels.max });
    },
  );

  it('changes nothing while a member is down, if the others know a higher level', async () => {
    const cluster = await frozen(['a', 'b', 'c'], 'a');
    cluster.kill('c');

    const raise = cluster.settle(providerOf(cluster).raiseLevel());

    await expect(raise).rejects.toMatchObject(refusalWith('c is not connected'));
    expect(await stateOf(cluster)).toEqual({ isFrozen: true, level: knownLevels.max });
  });

  it('ends the freeze while a member is down, if the level is the highest already', async () => {
    const cluster = await frozen([], 'a');
    cluster.kill('c');
    await cluster.advance(5_000);

    await cluster.settle(providerOf(cluster).raiseLevel());

    expect(await stateOf(cluster)).toEqual({ isFrozen: false, level: knownLevels.max });
  });

  it('has an unknown outcome if it is cancelled after the raise, and a second call ends the freeze', async () => {
    const cluster = await frozen([], 'a');
    const [provider, cancel] = [providerOf(cluster), new AbortController()];
    const { administer } = ClusterCalls.prototype;
    const raising = vi.spyOn(ClusterCalls.prototype, 'administer');
    onTestFinished(() => raising.mockRestore());
    raising.mockImplementationOnce(async function (this: ClusterCalls, ...given) {
      await administer.apply(this, given);
      cancel.abort();
    });

    const raise = cluster.settle(provider.raiseLevel({ signal: cancel.signal }));

    await expect(raise).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'unknown' });
    expect(await stateOf(cluster)).toEqual({ isFrozen: true, level: knownLevels.max });
    await cluster.settle(provider.raiseLevel());
    expect(await stateOf(cluster)).toEqual({ isFrozen: false, level: knownLevels.max });
  });
});

it.each([
  ['another follower', 'c', false],
  ['the leader, which may run an earlier release', 'a', true],
])("a follower's status lacks the levels of %s", async (_, unknown, isRefused) => {
  const cluster = await frozen([], 'a');
  const status = cluster.node('b').status();
  const members = status.members.map((member) => (member.id === unknown ? { ...member, levels: undefined } : member));

  const check = expect(() => assertSameLevels({ ...status, level: knownLevels.max - 1, members }));

  if (isRefused) check.toThrow(`${unknown} is not connected`);
  else check.not.toThrow();
});
