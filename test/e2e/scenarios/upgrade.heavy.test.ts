import type { HoldfastClient } from 'holdfast';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { levelOf } from '../../formats/golden.ts';
import { lastRelease } from '../../formats/last-release.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { until } from '../../support/waiting.ts';
import { Load } from '../load.ts';
import { disagreementsIn, lockHoldingNode, untilHolding } from '../lock-holding-node.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

// Each test restarts nodes up to twelve times.
vi.setConfig({ testTimeout: 400_000 });

interface Running {
  readonly cluster: ProcessCluster;
  /** The folder of its build. */
  readonly release: string;
  readonly client: HoldfastClient;
  /** A client of the release. */
  readonly formerClient: HoldfastClient;
}

/** The nodes a, b and c, which all run the last release. With `joining`, they found a fleet. It ends with the test. */
async function startRelease(context: TestContext, joining?: readonly string[]): Promise<Running> {
  const released = await builtRelease(commitOf[lastRelease]);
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
  return { cluster, release, client, formerClient };
}

/** The locks that the nodes hold themselves, but for that of one of them, with their tokens. */
async function locksOfOthers(client: HoldfastClient, id: string): Promise<readonly string[]> {
  const { locks } = await client.list({ prefix: 'node/' });
  return locks.filter(({ name }) => name !== `node/${id}`).map(({ name, holders }) => `${name} ${holders[0]?.token}`);
}

/**
 * Upgrades one node at a time, rolls them back and upgrades them again, while clients of both versions hold some locks and
 * compete for others.
 */
async function expectUpgrades(running: Running, beforeUpgrade?: () => Promise<void>): Promise<void> {
  const { cluster, release, client, formerClient } = running;
  const held = [await client.acquireLock('held/present'), await formerClient.acquireLock('held/released')];
  let calls = 0;
  const acquireLock: HoldfastClient['acquireLock'] = (name, options) => {
    calls += 1;
    return (calls % 2 === 0 ? client : formerClient).acquireLock(name, options);
  };
  const load = new Load({ acquireLock }, { callers: 4, locks: 2 });

  for (const version of ['present', 'released', 'present']) {
    for (const id of cluster.allIds) {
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

  // On a busy machine, the check of the history can block this process for longer than its sessions last.
  for (const handle of held) expect(await client.verify(handle)).toBe(true);
  expect(await load.end()).toBe('');
}

/** The journals of the nodes have a digest of the table at every 64th entry. */
async function expectEqualTables({ cluster, formerClient }: Running): Promise<void> {
  for (let count = 0; count < 64; count += 1) await (await formerClient.acquireLock('load')).release();
  expect(disagreementsIn(cluster)).toEqual([]);
}

it('a cluster of the last release is upgraded, rolled back and upgraded under load, and keeps its leases and extended holds', async (context) => {
  const running = await startRelease(context);
  const { client, formerClient } = running;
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

  expect((await client.status()).level).toBe(levelOf[lastRelease]);
  expect(await client.verify(limited)).toBe(true);
  expect(await formerClient.createLease('leased', 'order/7').release()).toBe(true);
  await expectEqualTables(running);
});

it('a fleet of the last release is upgraded, rolled back and upgraded under load, and keeps its voters', async (context) => {
  const running = await startRelease(context, ['d']);

  await expectUpgrades(running);

  const members = (await running.client.members()).map(({ id, role }) => `${id} ${role === 'leader' ? 'voter' : role}`);
  expect(members.sort()).toEqual(['a voter', 'b voter', 'c voter', 'd standby']);
  await expectEqualTables(running);
});
