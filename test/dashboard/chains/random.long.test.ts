import { once } from 'node:events';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { LockInspection } from '../../../src/api/queries/index.ts';
import type { Chain } from '../../../src/dashboard/answers.ts';
import { LongWaitSearch } from '../../../src/dashboard/long-waits.ts';
import { OpenWaits } from '../../../src/dashboard/open-waits.ts';
import type { HoldfastProvider, HoldTicket } from '../../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';
import { testSeed } from '../../seed.ts';
import { keyOf, PlainChains } from './plain-chains.ts';
import { playOut } from './play-out.ts';

const numRuns = Math.ceil(120 * Number(process.env['HOLDFAST_TEST_RUNS'] ?? 0.5));

/** The last is the lock of a partition, so that its worker can have to wait. */
const exclusiveNames = ['x1', 'x2', 'x3', 'x4', 'jobs/partition/0'];
const exclusive = fc.constantFrom(...exclusiveNames);
const anyName = fc.constantFrom(...exclusiveNames, 'rw', 'pool');
const someNames = fc.uniqueArray(anyName, { minLength: 2 });
const client = fc.nat(3);
const owner = fc.constantFrom<string | undefined>('ann', 'ben', 'cem', 'dan', 'eve', undefined, undefined);
const asker = { client, owner };
const kind = <K extends string>(...kinds: K[]) => fc.constantFrom(...kinds);
const weighted = <T>(weight: number, arbitrary: fc.Arbitrary<T>) => ({ weight, arbitrary });

const step = fc.oneof(
  weighted(5, fc.record({ kind: kind('plain', 'plain', 'sticky', 'delayed'), name: exclusive, ...asker })),
  weighted(4, fc.record({ kind: kind('read', 'read', 'write', 'upgradeable'), ...asker })),
  weighted(3, fc.record({ kind: kind('permits'), permits: fc.constantFrom(1, 1, 2), ...asker })),
  weighted(4, fc.record({ kind: kind('several', 'several', 'several with a write'), names: someNames, ...asker })),
  weighted(3, fc.record({ kind: kind('ticket', 'campaign', 'flight'), name: exclusive, ...asker })),
  weighted(2, fc.record({ kind: kind('attach', 'attach', 'worker'), client })),
  weighted(1, fc.record({ kind: kind('steal'), name: fc.constantFrom(...exclusiveNames, 'rw'), client })),
  weighted(2, fc.record({ kind: kind('upgrade') })),
  weighted(2, fc.record({ kind: kind('release', 'release', 'cancel'), which: fc.nat() })),
  weighted(1, fc.record({ kind: kind('limit'), limit: fc.integer({ min: 1, max: 4 }) })),
  weighted(3, fc.record({ kind: kind('lease', 'lease', 'force', 'lose with a delay'), name: exclusive })),
  weighted(1, fc.record({ kind: kind('close', 'isolate'), client })),
  weighted(2, fc.record({ kind: kind('crash', 'orphan'), name: exclusive })),
);

type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** The table refuses a request that closes a cycle, so only a lower limit makes one. Other steps come in between. */
const cycleSteps = fc
  .tuple(client, client, client, fc.boolean())
  .map(([one, two, three, hasOther]): Step[] => [
    { kind: 'permits', permits: 1, client: one, owner: 'ann' },
    ...(hasOther ? [{ kind: 'permits', permits: 1, client: three, owner: 'fay' } as const] : []),
    { kind: 'plain', name: 'x1', client: two, owner: 'ben' },
    { kind: 'plain', name: 'x2', client: three, owner: undefined },
    { kind: 'several', names: ['pool', 'x2'], client: two, owner: 'ben' },
    { kind: 'plain', name: 'x1', client: three, owner: 'ann' },
    { kind: 'limit', limit: hasOther ? 2 : 1 },
  ]);

/** Random steps seldom make an upgrade wait. */
const upgradeSteps = fc
  .tuple(fc.record(asker), fc.record(asker))
  .map(([reader, upgrader]): Step[] => [
    { kind: 'read', ...reader },
    { kind: 'upgradeable', ...upgrader },
    { kind: 'upgrade' },
  ]);

const opening = fc.oneof(fc.constant([]), cycleSteps, upgradeSteps);

/** Few steps leave the cycle in place until the end, where deadlocks are confirmed. */
const scenario = fc
  .oneof(
    fc.tuple(opening, fc.array(step, { minLength: 10, maxLength: 30 }), fc.nat(6)),
    fc.tuple(cycleSteps, fc.array(step, { minLength: 2, maxLength: 8 }), fc.nat(6)),
  )
  .map(([cycle, steps, at]) => [...cycle.slice(0, at), ...steps.slice(0, 1), ...cycle.slice(at), ...steps.slice(1)]);

/** Four processes that take steps, and an operator who watches. */
class World {
  readonly waits = new OpenWaits();
  readonly upgrading = new Set<number>();
  /** The leader. */
  readonly node: ReturnType<TestCluster['node']>;
  /** The node of the first process. The waiters of a node that has crashed count as disconnected. */
  readonly #follower: string;
  readonly #cluster: TestCluster;
  readonly #clients: readonly HoldfastProvider[];
  /** A queue does not tell an upgrade from a write of the same session without an owner, so those come from here. */
  readonly #writer: HoldfastProvider;
  readonly #held: { release(): Promise<unknown> }[] = [];
  readonly #upgradeable: Awaited<ReturnType<HoldfastProvider['acquireUpgradeableReadLock']>>[] = [];
  readonly #calls: AbortController[] = [];
  readonly #tickets: HoldTicket[] = [];
  readonly #workers = new AbortController();
  #limit = 3;
  #hasCrashed = false;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    this.node = cluster.node(cluster.leader ?? '');
    this.#follower = cluster.nodeIds.find((id) => id !== cluster.leader) ?? '';
    this.#clients = [cluster.node(this.#follower), ...[1, 2, 3].map((at) => cluster.client(`p${at}`))];
    this.#writer = cluster.client('writer');
    void this.#watch().catch(() => undefined);
  }

  async take(step: Step): Promise<void> {
    this.#start(step)?.catch(() => undefined);
    await this.#cluster.advance(step.kind === 'isolate' ? 3_000 : 250);
  }

  /** Ends what would change the table by itself: the workers of partitions, and the sessions of absent processes. */
  async calmDown(): Promise<void> {
    this.#workers.abort();
    this.#cluster.heal();
    await this.#cluster.advance(15_000);
  }

  async table(): Promise<readonly LockInspection[]> {
    const { locks } = await this.node.list({ consistency: 'local' });
    return await Promise.all(locks.map(({ name }) => this.node.inspect(name, { consistency: 'local' })));
  }

  async #watch(): Promise<void> {
    for await (const event of this.node.events({ after: 0 })) this.waits.take(event);
  }

  #start(step: Step): Promise<unknown> | undefined {
    const by = { actor: 'ops', reason: 'a test' };
    switch (step.kind) {
      case 'upgrade':
        return this.#upgrade();
      case 'release':
        return this.#held.splice(step.which % this.#held.length, 1)[0]?.release();
      case 'cancel':
        return void this.#calls[step.which % this.#calls.length]?.abort();
      case 'limit':
        this.#limit = step.limit;
        return this.node.changeSemaphoreLimit('pool', step.limit);
      case 'lease':
        return this.node.createLease(step.name, 'ann').tryAcquire({ ttl: 600_000 });
      case 'force':
        return this.node.forceRelease(step.name, by);
      case 'lose with a delay':
        return this.#writer
          .acquireLock(step.name, { lockDelay: 20_000 })
          .then(() => this.node.forceRelease(step.name, by));
      case 'steal': {
        const thief = this.#clients[step.client] ?? this.node;
        const stolen = step.name === 'rw' ? thief.stealWriteLock('rw', by) : thief.stealLock(step.name, by);
        return stolen.then((handle) => this.#held.push(handle));
      }
      case 'attach': {
        const ticket = this.#tickets.at(-1);
        return ticket && this.#clients[step.client]?.attachLock(ticket).then((handle) => this.#held.push(handle));
      }
      case 'worker':
        return this.#clients[step.client]?.createPartitions('jobs', 2).run({
          signal: this.#workers.signal,
          own: (_, stop) => once(stop, 'abort'),
        });
      case 'isolate':
        return void this.#cluster.isolate(`p${step.client || 1}`);
      case 'crash':
        return this.#crash(step.name);
      case 'orphan': {
        const keeper = this.#cluster.client();
        const held = keeper.acquireLock(step.name, { sticky: true, owner: 'ben' });
        return held.then(async () => {
          const { holders } = await this.node.inspect(step.name);
          await this.node.closeSession(holders[0]?.session ?? 0, by);
        });
      }
      case 'close':
        return this.node.sessions().then(({ sessions }) => {
          const found = sessions.find(({ label }) => label === `p${step.client}`);
          return found && this.node.closeSession(found.session, by);
        });
      default:
        return this.#acquire(step).then((handle) => this.#held.push(handle));
    }
  }

  async #acquire(step: Extract<Step, { owner: unknown }>): Promise<{ release(): Promise<unknown> }> {
    const call = new AbortController();
    this.#calls.push(call);
    const options = { owner: step.owner, signal: call.signal };
    const isPlainWrite = step.kind.endsWith('write') && step.owner === undefined;
    const provider = isPlainWrite ? this.#writer : (this.#clients[step.client] ?? this.node);
    const semaphore = provider.createSemaphore('pool', this.#limit);
    switch (step.kind) {
      case 'read':
        return await provider.acquireReadLock('rw', options);
      case 'write':
        return await provider.acquireWriteLock('rw', options);
      case 'upgradeable': {
        const handle = await provider.acquireUpgradeableReadLock('rw', options);
        this.#upgradeable.push(handle);
        return handle;
      }
      case 'permits':
        return await semaphore.acquire({ ...options, permits: step.permits });
      case 'several':
      case 'several with a write': {
        const mode = step.kind === 'several' ? ('read' as const) : ('write' as const);
        const partOf = (lock: string) => (lock === 'pool' ? { semaphore } : lock === 'rw' ? { lock, mode } : { lock });
        const names = mode === 'write' ? [...new Set(['rw', ...step.names])] : step.names;
        return await provider.acquireAll(names.slice(0, 3).map(partOf), options);
      }
      case 'ticket': {
        const handle = await provider.acquireLock(step.name, { ...options, transferable: true });
        this.#tickets.push(handle.ticket ?? expect.unreachable());
        return handle;
      }
      case 'campaign': {
        const leadership = await provider.createElection(step.name).campaign('me', options);
        return { release: () => leadership.resign() };
      }
      case 'flight':
        return await new Promise((flies, reject) => {
          const work = () => new Promise<void>((land) => flies({ release: async () => land() }));
          provider.singleFlight(step.name, work, { signal: call.signal }).catch(reject);
        });
      default: {
        const extra = { plain: {}, sticky: { sticky: true }, delayed: { lockDelay: 20_000 } }[step.kind];
        return await provider.acquireLock(step.name, { ...options, ...extra });
      }
    }
  }

  /** The process dies while it waits for this lock, which becomes free then. */
  async #crash(name: string): Promise<void> {
    if (this.#hasCrashed) return;
    this.#hasCrashed = true;
    const handle = await this.#writer.createLock(name).tryAcquire();
    const queued = Promise.withResolvers<unknown>();
    this.#clients[0]?.acquireLock(name, { onQueued: queued.resolve }).then(queued.resolve, queued.resolve);
    await queued.promise;
    this.#cluster.kill(this.#follower);
    await this.#cluster.advance(100);
    await handle?.release();
  }

  /** An isolated process cannot send its upgrade, so only the table tells whether it waits. */
  async #upgrade(): Promise<void> {
    const handle = this.#upgradeable.pop();
    if (handle === undefined) return;
    const token = handle.fencingToken;
    const first = async () => (await this.node.inspect('rw', { consistency: 'local' })).queue[0];
    const before = await first();
    const upgraded = handle.upgrade().catch(() => undefined);
    await this.#cluster.advance(100);
    const after = await first();
    if (after !== undefined && keyOf(after) !== (before && keyOf(before))) this.upgrading.add(token);
    await upgraded;
  }
}

/** What a chain has reached, for the counts. */
function featuresOf({ steps, end }: Chain): readonly string[] {
  const ofSteps = steps.flatMap(({ waiter, blocker }, at) => {
    const before = steps[at - 1]?.blocker;
    const crosses = before?.kind === 'holder' && before.holder.session !== waiter.session;
    const isOtherLock = before?.kind === 'queue' && steps[at - 1]?.lock !== steps[at]?.lock;
    return [
      blocker.kind,
      crosses && 'owner across processes',
      isOtherLock && 'request for several locks',
      blocker.kind === 'holder' && blocker.holding > 1 && 'several holders',
      blocker.kind === 'holder' && blocker.holder.session === 0 && (blocker.holder.lease ? 'lease' : 'sticky hold'),
    ];
  });
  return [...ofSteps.filter((feature) => feature !== false), `end: ${end.kind}`];
}

it('the chain of every waiter is the one that follows from the whole table, and only deadlocks last', async () => {
  const counts = new Map<string, number>();
  const count = (feature: string): void => void counts.set(feature, (counts.get(feature) ?? 0) + 1);

  const searchIn = ({ node, waits }: World) =>
    new LongWaitSearch(node, { waits, isPartial: false, now: Number.MAX_SAFE_INTEGER });

  /** Asks the table itself, and no model of it, which requests never get their locks. */
  async function confirmDeadlocks(world: World, cluster: TestCluster): Promise<void> {
    await world.calmDown();
    const deadlocked = new Set<string>();
    for (const lock of await world.table()) {
      for (const key of lock.queue.map(keyOf)) {
        if ((await searchIn(world).explain(lock, key))?.chain.end.kind === 'deadlock') deadlocked.add(key);
      }
    }
    expect(await playOut(cluster, world)).toEqual(deadlocked);
    if (deadlocked.size > 0) count('confirmed deadlock');
  }

  async function compare(world: World): Promise<void> {
    const newSearch = () => searchIn(world);
    const plain = new PlainChains(await world.table(), world.upgrading);
    for (const part of plain.parts) {
      const { lock, waiter } = part;
      const chain = plain.chainOf(part);
      expect((await newSearch().explain(lock, keyOf(waiter)))?.chain, JSON.stringify(part)).toEqual(chain);
      for (const feature of featuresOf(chain)) count(feature);
      if (waiter.metadata === 'me') count('campaign');
      if (
        waiter.mode === 'W' &&
        plain.parts.some((other) => other.lock !== lock && keyOf(other.waiter) === keyOf(waiter))
      ) {
        count('write among several locks');
      }
      if (waiter.position === 1 && lock.holders.some(({ token }) => world.upgrading.has(token))) count('upgrade');
    }
    const shown = await newSearch().find(async () => ({ ttlMsOf: () => undefined }));
    expect(new Set(shown.map(({ name }) => name))).toEqual(new Set(plain.parts.map(({ lock }) => lock.name)));
    for (const { name, waiter, chain } of shown) {
      const part = plain.parts.find(({ lock }) => lock.name === name);
      const { steps, end } = plain.chainOf(part ?? expect.unreachable());
      expect([waiter.request, chain]).toEqual([
        part && keyOf(part.waiter),
        { steps: steps.toSpliced(3, chain.skipped), skipped: chain.skipped, end },
      ]);
    }
  }

  await fc.assert(
    fc.asyncProperty(scenario, fc.integer({ min: 1, max: 8 }), async (steps, every) => {
      await using cluster = await createTestCluster({ nodes: 3 });
      const world = new World(cluster);
      for (const [at, step] of steps.entries()) {
        await world.take(step);
        if (at % every === 0 || at === steps.length - 1) await compare(world);
      }
      await confirmDeadlocks(world, cluster);
    }),
    { numRuns },
  );

  if (process.env['HOLDFAST_TEST_COUNTS'] !== undefined) console.log(counts);
  // Shares depend on the seed, so only that of CI has to reach everything.
  if (testSeed === 1 && numRuns >= 60) expect(counts.size).toBe(17);
}, 900_000);
