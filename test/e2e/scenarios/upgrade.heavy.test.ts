import { Holdfast, type HoldfastClient } from 'holdfast';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { knownLevels } from '../../../src/commands/index.ts';
import type { Release } from '../../formats/golden.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/waiting.ts';
import { Load } from '../load.ts';
import { MixedCluster, type Version } from '../mixed-cluster.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

// Each test restarts nodes nine or twelve times.
vi.setConfig({ testTimeout: 400_000 });

/** The answer to a command of level 2 while a member runs release 0.1.0. */
const pending = { code: 'UPGRADE_PENDING', outcome: 'not-applied', retryable: true };

interface Setup {
  readonly release: Release;
  readonly ids: readonly string[];
  readonly founders?: readonly string[];
}

interface Running {
  readonly ids: readonly string[];
  readonly cluster: MixedCluster;
  readonly client: HoldfastClient;
  /** A client of the release. */
  readonly formerClient: HoldfastClient;
}

/** A cluster whose nodes all run the release. It ends with the test. */
async function startRelease(context: TestContext, { release, ids, founders }: Setup): Promise<Running> {
  const released = await builtRelease(commitOf[release]);
  if ('missing' in released) return context.skip(released.missing);
  const ports = await freePorts(ids.length);
  const addresses = Object.fromEntries(ids.map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
  const cluster = new MixedCluster(addresses, released.root, founders);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  await Promise.all(ids.map((id) => cluster.start(id, 'released')));
  const options = { endpoints: Object.values(addresses), sessionTtl: founders === undefined ? 60_000 : 10_000 };
  const client = await Holdfast.connect(options);
  onTestFinished(() => client.close());
  const formerClient = await (await entryOf(released.root)).Holdfast.connect(options);
  onTestFinished(() => formerClient.close());
  return { ids, cluster, client, formerClient };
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
  const { ids, cluster, client, formerClient } = running;
  const held = [await client.acquireLock('held/present'), await formerClient.acquireLock('held/released')];
  let calls = 0;
  const acquireLock: HoldfastClient['acquireLock'] = (name, options) => {
    calls += 1;
    return (calls % 2 === 0 ? client : formerClient).acquireLock(name, options);
  };
  const load = new Load({ acquireLock }, { callers: 4, locks: 2 });

  for (const version of ['present', 'released', 'present'] satisfies Version[]) {
    for (const id of ids) {
      const others = await locksOfOthers(client, id);
      expect(others).toHaveLength(ids.length - 1);
      if (version === 'present') await beforeUpgrade?.();

      await cluster.move(id, version);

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
  expect(cluster.disagreements()).toEqual([]);
}

it('a cluster of 0.1.0 is upgraded, rolled back and upgraded under load; then it has the new commands', async (context) => {
  const running = await startRelease(context, { release: '0.1.0', ids: ['a', 'b', 'c'] });
  const { cluster, client } = running;
  const above = 1_000_000;

  const highest = await expectUpgrades(running, () =>
    expect(client.raiseTokens({ above })).rejects.toMatchObject(pending),
  );
  await client.raiseTokens({ above });

  expect(highest).toBeLessThan(above);
  expect((await client.acquireLock('after')).fencingToken).toBeGreaterThan(above);
  await expect(cluster.move('c', 'released')).rejects.toThrow('identity.json has format 3; this version reads up to 1');
  await cluster.start('c', 'present');
  expect((await client.status()).level).toBe(2);
  await expectEqualTables(running);
});

it('a cluster of 0.2.0 is upgraded, rolled back and upgraded under load; then it is raised to the highest level', async (context) => {
  const running = await startRelease(context, { release: '0.2.0', ids: ['a', 'b', 'c'] });
  await running.formerClient.raiseLevel();

  await expectUpgrades(running);

  expect((await running.client.status()).level).toBe(3);
  await running.client.raiseLevel();
  // Its node may apply the raise a moment later.
  await expect.poll(async () => (await running.formerClient.status()).level).toBe(knownLevels.max);
  await expectEqualTables(running);
});

it('a cluster of 0.3.0 is upgraded, rolled back and upgraded under load, and stays at level 5', async (context) => {
  const running = await startRelease(context, { release: '0.3.0', ids: ['a', 'b', 'c'] });
  await running.formerClient.raiseLevel();

  await expectUpgrades(running);

  expect((await running.client.status()).level).toBe(5);
  await expectEqualTables(running);
});

it('a cluster of 0.4.0 is upgraded, rolled back and upgraded under load; only an administrator raises its level', async (context) => {
  const running = await startRelease(context, { release: '0.4.0', ids: ['a', 'b', 'c'] });
  const { cluster, client, formerClient } = running;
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
  await expect(cluster.move('c', 'released')).rejects.toThrow(`feature level ${knownLevels.max}`);
});

it('a cluster of 0.5.0 is upgraded, rolled back and upgraded under load, and keeps its leases and extended holds', async (context) => {
  const running = await startRelease(context, { release: '0.5.0', ids: ['a', 'b', 'c'] });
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

  expect((await client.status()).level).toBe(6);
  expect(await client.verify(limited)).toBe(true);
  expect(await formerClient.createLease('leased', 'order/7').release()).toBe(true);
  await expectEqualTables(running);
});

it('a fleet of 0.2.0 is upgraded, rolled back and upgraded under load, and keeps its voters', async (context) => {
  const founders = ['a', 'b', 'c'];
  const running = await startRelease(context, { release: '0.2.0', ids: [...founders, 'd'], founders });

  await expectUpgrades(running);

  const members = (await running.client.members()).map(({ id, role }) => `${id} ${role === 'leader' ? 'voter' : role}`);
  expect(members.sort()).toEqual(['a voter', 'b voter', 'c voter', 'd standby']);
  await expectEqualTables(running);
});

it('a fleet of 0.3.0 has five voters under a leader of 0.3.0, and three under one with onlyFoundersVote', async (context) => {
  const founders = ['a', 'b', 'c'];
  const running = await startRelease(context, { release: '0.3.0', ids: [...founders, 'd', 'e'], founders });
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
    cluster.presentOptions.set(id, { onlyFoundersVote: true, thread: id === 'b' });
    await cluster.move(id, 'present');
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
