import { rmSync } from 'node:fs';
import type { HoldfastClient } from 'holdfast';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { isLevelHeld, levelHold, servedLevel } from '../../../src/commands/index.ts';
import { withRepetitions } from '../../repetitions.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { serve } from '../../support/program.ts';
import { until } from '../../support/waiting.ts';
import { Load } from '../load.ts';
import { disagreementsIn, lockHoldingNode, untilHolding } from '../lock-holding-node.ts';
import { builtRelease, commitOf, entryOf } from '../released-build.ts';

vi.setConfig({ testTimeout: 400_000 });

const three = ['a', 'b', 'c'];
const fleetOptions = { join: 'auto' };

interface Start {
  readonly level: number;
  readonly isFleet?: boolean;
  readonly isFrozen?: boolean;
  readonly ids?: readonly string[];
  readonly joining?: readonly string[];
}

async function rootOf(context: TestContext, release: keyof typeof commitOf): Promise<string> {
  const built = await builtRelease(commitOf[release]);
  return 'missing' in built ? context.skip(built.missing) : built.root;
}

/** Nodes and a client of release 0.9.0 at this level. Only a fleet begins below 7, so release 0.1.0 founds such other clusters. */
async function startEarlier(context: TestContext, { level, isFleet, isFrozen, ids = three, joining }: Start) {
  const release = await rootOf(context, '0.9.0');
  const program = lockHoldingNode(isFleet ? fleetOptions : {});
  const cluster = await ProcessCluster.prepare(ids, { program, joining, health: true });
  onTestFinished(() => cluster.stop());
  const startAll = (root: string) => Promise.all(ids.map((id) => untilHolding(cluster.start(id, { release: root }))));
  if (!isFleet && level < servedLevel) {
    await startAll(await rootOf(context, '0.1.0'));
    await Promise.all(ids.map((id) => cluster.node(id).kill()));
  }
  await startAll(release);
  const options = { endpoints: ids.map((id) => cluster.addressOf(id)), sessionTtl: isFleet ? 10_000 : 60_000 };
  const former = await (await entryOf(release)).Holdfast.connect(options);
  onTestFinished(() => former.close());
  if (level === 5) await former.singleFlight('needs-level-5', () => 1);
  if (level === servedLevel) await former.raiseLevel();
  if (isFrozen) await former.holdLevel();
  await expect.poll(async () => (await former.status()).level).toBe(level);
  return { cluster, release, former, client: await cluster.connect(options) };
}

const starts: readonly Start[] = [
  { level: 5, isFleet: true, isFrozen: true },
  { level: 5, isFleet: true, isFrozen: false },
  ...[1, 5, servedLevel].flatMap((level) => [true, false].map((isFrozen) => ({ level, isFleet: false, isFrozen }))),
];

it.for(withRepetitions ? starts : [{ level: 5, isFleet: false, isFrozen: true }])(
  'nodes of 0.9.0 with %j are upgraded one by one under load and rolled back, and a holder keeps its lock',
  async (start, context) => {
    const { cluster, release, former, client } = await startEarlier(context, start);
    const held = [await former.acquireLock('held/former')];
    const users: HoldfastClient[] = [former];
    let calls = 0;
    const acquireLock: HoldfastClient['acquireLock'] = (...given) =>
      (users[++calls % users.length] ?? former).acquireLock(...given);
    const load = new Load({ acquireLock }, { callers: 4, locks: 2 });

    for (const root of [undefined, release]) {
      for (const id of three) {
        await untilHolding(cluster.restart(id, { release: root }));
        if (users.length === 1) {
          expect((await cluster.status(id))?.level).toBe(servedLevel);
          users.push(client);
          held.push(await client.acquireLock('held/present'));
        }
        const grants = load.tokens.length;
        await until(`grants after the restart of ${id}`, () => load.tokens.length > grants + 10);
      }
    }

    expect(await load.end()).toBe('');
    for (const handle of held) expect([handle.isHeld, await former.verify(handle)]).toEqual([true, true]);
    expect(isLevelHeld(await former.inspect(levelHold.name))).toBe(start.isFrozen);
    expect(disagreementsIn(cluster)).toEqual([]);
  },
);

it('a fleet that a leader of 0.9.0 founds again during the upgrade serves at the level of sessions', async (context) => {
  const { cluster, release, client } = await startEarlier(context, { level: 5, isFleet: true });
  await untilHolding(cluster.restart('a'));
  const before = await client.acquireLock('before');

  await Promise.all(three.map((id) => cluster.node(id).kill()));
  for (const id of three) rmSync(cluster.dataDir(id), { recursive: true });
  const upgraded = { program: lockHoldingNode({ ...fleetOptions, avoidLeadership: true }) };
  await Promise.all(three.map((id) => untilHolding(cluster.start(id, id === 'a' ? upgraded : { release }))));

  const term = await client.createLease('after', 'order').tryAcquire({ ttl: 1_000, timeout: 60_000 });
  expect(term?.fencingToken).toBeGreaterThan(before.fencingToken);
  expect((await client.status()).level).toBe(servedLevel);
});

it('with a voter of five down at level 5, an upgraded standby is not ready and says why, until a voter is upgraded', async (context) => {
  const ids = [...three, 'd', 'e'];
  const { cluster, release, former, client } = await startEarlier(context, {
    level: 5,
    isFrozen: true,
    ids,
    joining: ['f'],
  });
  const standby = { program: serve };
  cluster.start('f', { ...standby, release });
  await until('a blank node', () => cluster.status('f'));
  await former.addMember('f', { standby: true });
  const held = await former.acquireLock('held');
  const leader = await cluster.leader();
  const [down = '', voter = ''] = ids.filter((id) => id !== leader);
  await cluster.node(down).kill();

  const waiting = await cluster.restart('f', standby);
  const reason = new RegExp(`at feature level 5, and sessions need level 7: .*${down} is not connected`);
  await expect.poll(() => cluster.readiness('f')).toMatchObject({ status: 503, body: expect.stringMatching(reason) });
  await expect.poll(() => [...waiting.out, waiting.stderr].join('\n')).toMatch(reason);
  await expect(client.acquireLock('early', { timeout: 500 })).rejects.toMatchObject({ code: 'UPGRADE_PENDING' });

  const restarted = await cluster.restart(voter);
  const startedAt = performance.now();
  await Promise.all([untilHolding(restarted), client.acquireLock('late'), cluster.untilReady(['f'])]);

  await context.annotate(`upgraded processes had locks after ${Math.round(performance.now() - startedAt)} ms`);
  expect([held.isHeld, await client.verify(held)]).toEqual([true, true]);
});
