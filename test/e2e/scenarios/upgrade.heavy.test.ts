import type { HoldfastClient } from 'holdfast';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import { levelOf, type Release, releases } from '../../formats/golden.ts';
import { withRepetitions } from '../../repetitions.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { Load } from '../load.ts';
import { disagreementsIn, lockHoldingNode, untilHolding } from '../lock-holding-node.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

// Each test restarts nodes up to twelve times.
vi.setConfig({ testTimeout: 400_000 });

/** The answer to a command of level 2 while a member runs release 0.1.0. */
const pending = { code: 'UPGRADE_PENDING', outcome: 'not-applied', retryable: true };

interface Running {
  readonly cluster: ProcessCluster;
  /** The folder of its build. */
  readonly release: string;
  /** The nodes that go back to the release after the upgrade. */
  readonly rolledBack: readonly string[];
  readonly client: HoldfastClient;
  /** A client of the release. */
  readonly formerClient: HoldfastClient;
}

/** The nodes a, b and c, which all run the release. With `joining`, they found a fleet. It ends with the test. */
async function startRelease(context: TestContext, version: Release, joining?: readonly string[]): Promise<Running> {
  const released = await builtRelease(commitOf[version]);
  if ('missing' in released) return context.skip(released.missing);
  const release = released.root;
  const program = lockHoldingNode(joining && { join: 'auto' });
  const cluster = await ProcessCluster.prepare(['a', 'b', 'c'], { program, joining });
  onTestFinished(() => cluster.stop());
  await Promise.all(cluster.allIds.map((id) => untilHolding(cluster.start(id, { release }))));
  const endpoints = cluster.allIds.map((id) => cluster.addressOf(id));
  const options = { endpoints, sessionTtl: joining === undefined ? 60_000 : 10_000 };
  const client = await cluster.connect(options);
  const formerClient = await (await entryOf(release)).Holdfast.connect(options);
  onTestFinished(() => formerClient.close());
  const rolledBack = withRepetitions || version === releases.at(-1) ? cluster.allIds : ['a'];
  return { cluster, release, rolledBack, client, formerClient };
}

/** The locks that the nodes hold themselves, but for that of one of them, with their tokens. */
async function locksOfOthers(client: HoldfastClient, id: string): Promise<readonly string[]> {
  const { locks } = await client.list({ prefix: 'node/' });
  return locks.filter(({ name }) => name !== `node/${id}`).map(({ name, holders }) => `${name} ${holders[0]?.token}`);
}

/**
 * Upgrades one node at a time, rolls them back and upgrades them again, while clients of both versions hold some locks and
 * compete for others. Returns the highest token.
 */
async function expectUpgrades(running: Running, beforeUpgrade?: () => Promise<void>): Promise<number> {
  const { cluster, release, rolledBack, client, formerClient } = running;
  const held = [await client.acquireLock('held/present'), await formerClient.acquireLock('held/released')];
  let calls = 0;
  const acquireLock: HoldfastClient['acquireLock'] = (name, options) => {
    calls += 1;
    return (calls % 2 === 0 ? client : formerClient).acquireLock(name, options);
  };
  const load = new Load({ acquireLock }, { callers: 4, locks: 2 });

  for (const [step, version] of ['present', 'released', 'present'].entries()) {
    for (const id of step === 0 ? cluster.allIds : rolledBack) {
      const others = await locksOfOthers(client, id);
      expect(others).toHaveLength(cluster.allIds.length - 1);
      if (version === 'present') await beforeUpgrade?.();

      await untilHolding(cluster.restart(id, version === 'released' ? { release } : {}));

      const grants = load.tokens.length;
      await until(`grants while ${id} is ${version}`, () => load.tokens.length > grants + 10);
      expect(await locksOfOthers(client, id)).toEqual(others);
      expect(held.map(({ isHeld, signal }) => isHeld || `${id} is ${version}: ${signal.reason}`)).toEqual([true, true]);
    }
  }

  expect(await load.end()).toBe('');
  for (const handle of held) expect(await client.verify(handle)).toBe(true);
  return Math.max(...load.tokens);
}

/** The journals of the nodes have a digest of the table at every 64th entry. */
async function expectEqualTables({ cluster, formerClient }: Running): Promise<void> {
  for (let count = 0; count < 64; count += 1) await (await formerClient.acquireLock('load')).release();
  expect(disagreementsIn(cluster)).toEqual([]);
}

it('a cluster of 0.1.0 is upgraded, rolled back and upgraded under load; then it has the new commands', async (context) => {
  const running = await startRelease(context, '0.1.0');
  const { cluster, release, client } = running;
  const above = 1_000_000;

  const highest = await expectUpgrades(running, () =>
    expect(client.raiseTokens({ above })).rejects.toMatchObject(pending),
  );
  await client.raiseTokens({ above });

  expect(highest).toBeLessThan(above);
  expect((await client.acquireLock('after')).fencingToken).toBeGreaterThan(above);
  await expect(untilHolding(cluster.restart('c', { release }))).rejects.toThrow(
    'identity.json has format 3; this version reads up to 1',
  );
  await untilHolding(cluster.start('c'));
  expect((await client.status()).level).toBe(2);
  await expectEqualTables(running);
});

it('a cluster of 0.2.0 is upgraded, rolled back and upgraded under load; then it is raised to the highest level', async (context) => {
  const running = await startRelease(context, '0.2.0');
  await running.formerClient.raiseLevel();

  await expectUpgrades(running);

  expect((await running.client.status()).level).toBe(3);
  await running.client.raiseLevel();
  // Its node may apply the raise a moment later.
  await expect.poll(async () => (await running.formerClient.status()).level).toBe(knownLevels.max);
  await expectEqualTables(running);
});

it('a cluster of 0.3.0 is upgraded, rolled back and upgraded under load, and stays at level 5', async (context) => {
  const running = await startRelease(context, '0.3.0');
  await running.formerClient.raiseLevel();

  await expectUpgrades(running);

  expect((await running.client.status()).level).toBe(5);
  await expectEqualTables(running);
});

it('a cluster of 0.4.0 is upgraded, rolled back and upgraded under load; only an administrator raises its level', async (context) => {
  const running = await startRelease(context, '0.4.0');
  const { cluster, release, client, formerClient } = running;
  await formerClient.raiseLevel();
  const useFeatures = async (user: HoldfastClient): Promise<void> => {
    expect(await user.singleFlight('flight', () => 7, { keepFor: 1_000 })).toMatchObject({ value: 7 });
    const handle = await user.acquireLock('limited', { sticky: true, maxHold: 60_000, lockDelay: 1_000 });
    await user.raiseTokens({ above: handle.fencingToken + 1 });
    await handle.release();
  };

  await expectUpgrades(running, () => useFeatures(client));
  await useFeatures(client);

  expect((await client.status()).level).toBe(5);
  await client.raiseLevel();
  await expect.poll(async () => (await formerClient.status()).level).toBe(knownLevels.max);
  await useFeatures(formerClient);
  await expectEqualTables(running);
  await expect(untilHolding(cluster.restart('c', { release }))).rejects.toThrow(`feature level ${knownLevels.max}`);
});

it.for(releases.slice(releases.indexOf('0.5.0')))(
  'a cluster of %s is upgraded, rolled back and upgraded under load, and keeps its leases and extended holds',
  async (version, context) => {
    const running = await startRelease(context, version);
    const { client, formerClient } = running;
    await formerClient.raiseLevel();
    const ttl = 600_000;
    const term = await formerClient.createLease('leased', 'order/7').tryAcquire({ ttl });
    const limited = await formerClient.acquireLock('limited', { maxHold: ttl });
    const extendBoth = async (): Promise<void> => {
      const extended = await client.createLease('leased', 'order/7').extend({ ttl });
      expect(extended).toMatchObject({ fencingToken: term?.fencingToken });
      await limited.extend(ttl);
    };

    await expectUpgrades(running, extendBoth);
    await extendBoth();

    expect((await client.status()).level).toBe(levelOf[version]);
    expect(await client.verify(limited)).toBe(true);
    expect(await formerClient.createLease('leased', 'order/7').release()).toBe(true);
    await expectEqualTables(running);
  },
);

it('a fleet of 0.2.0 is upgraded, rolled back and upgraded under load, and keeps its voters', async (context) => {
  const running = await startRelease(context, '0.2.0', ['d']);

  await expectUpgrades(running);

  const members = (await running.client.members()).map(({ id, role }) => `${id} ${role === 'leader' ? 'voter' : role}`);
  expect(members.sort()).toEqual(['a voter', 'b voter', 'c voter', 'd standby']);
  await expectEqualTables(running);
});

it('a fleet of 0.3.0 has five voters under a leader of 0.3.0, and three under one with onlyFoundersVote', async (context) => {
  const running = await startRelease(context, '0.3.0', ['d', 'e']);
  const { cluster, client, formerClient } = running;
  const voters = async (): Promise<string> => {
    const members = (await client.members()).filter(({ role }) => role === 'voter' || role === 'leader');
    return members
      .map(({ id }) => id)
      .sort()
      .join(' ');
  };
  const polling = { interval: 200 };
  const lead = (id: string): Promise<void> => expect.poll(() => client.transferLeader(id), polling).toBe(id);
  await expect.poll(voters, polling).toBe('a b c d e');
  const held = [await client.acquireLock('held/present'), await formerClient.acquireLock('held/released')];
  await lead('a');
  for (const id of ['b', 'e']) {
    const program = lockHoldingNode({ join: 'auto', onlyFoundersVote: true, thread: id === 'b' });
    await untilHolding(cluster.restart(id, { program }));
  }
  await expect.poll(voters, polling).toBe('a b c d e');
  const ofNodes = await locksOfOthers(client, '');

  await lead('b');
  await expect.poll(voters, polling).toBe('a b c');
  await lead('a');
  await expect.poll(voters, polling).toBe('a b c d e');
  await lead('b');
  await expect.poll(voters, polling).toBe('a b c');

  expect(ofNodes).toHaveLength(5);
  expect(await locksOfOthers(client, '')).toEqual(ofNodes);
  for (const handle of held) expect(await client.verify(handle)).toBe(true);
  await expectEqualTables(running);
});
