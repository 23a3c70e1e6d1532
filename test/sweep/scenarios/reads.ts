import { factText } from '../../../src/commands/index.ts';
import { Mutex } from '../../../src/facades/mutex.ts';
import { WebLocks } from '../../../src/facades/web-locks.ts';
import type { HolderView, HoldfastProvider, LockSummary } from '../../../src/index.ts';
import type { Table } from '../../../src/table/index.ts';
import type { Sample } from '../history.ts';
import { linesOf } from '../interruptions.ts';
import { byRival, type Scenario, scenario } from '../scenario.ts';
import type { Script, Traits } from '../script.ts';
import type { SweepWorld } from '../sweep-world.ts';

/** The content of an answer, by a key such as the name of a lock. */
type Rows = ReadonlyMap<string, unknown>;

interface Answer {
  readonly rows: Rows;
  /** Its `appliedIndex`: no row is older. */
  readonly index?: number;
}

/** A read, and the same rows from the lock table. */
interface Reading {
  readonly read: (caller: HoldfastProvider) => Promise<Answer>;
  readonly truth: (table: Table) => Rows;
}

export const maySee = ({ traits }: SweepWorld, name: string): boolean =>
  traits.isLimited !== true || /^(a|jobs)\//.test(name);

/** A read, and the same read by a client that may inspect only some locks. */
export const withLimited = <T>(
  name: string,
  prepare: (world: SweepWorld) => Promise<Script<T>> | Script<T>,
  traits: Traits = {},
): readonly Scenario[] => [
  scenario(name, prepare, traits),
  scenario(`${name}, with limited permissions`, prepare, { ...traits, isLimited: true }),
];

/** Pages are read at different times. But each row, or its absence, must have been true during the call, and all in one cluster. */
function wrongRows(samples: readonly Sample<Rows>[], { rows, index = 0 }: Answer): string | false {
  const keys = [...new Set([...rows.keys(), ...samples.flatMap(({ value }) => [...value.keys()])])];
  const wrongKeys = [...new Set(samples.map(({ cluster }) => cluster))].map((cluster) => {
    const times = samples.filter((sample) => sample.cluster === cluster && sample.index >= index);
    return times.length === 0
      ? ['any row']
      : keys.filter((key) => !times.some(({ value }) => value.get(key) === rows.get(key)));
  });
  if (wrongKeys.some((wrong) => wrong.length === 0)) return false;
  return `gives ${JSON.stringify([...rows])} at index ${index}, which is wrong for ${wrongKeys.map(String).join(' and in the next cluster for ')}`;
}

function reading(world: SweepWorld, { read, truth }: Reading, rival: () => Promise<unknown>): Script<Answer> {
  const samples = world.history.watch(truth);
  let count = 0;
  const call = async (): Promise<Answer> => {
    const answer = await read(world.caller);
    count = samples.length;
    return answer;
  };
  return { call, rival, wrongResult: (answer) => wrongRows(samples.slice(0, count), answer) };
}

const one = (value: unknown): Rows => new Map([['the value', value]]);
const holderOf = ({ views }: Table): HolderView | undefined => views.inspect('jobs/x')?.holders[0];

/** One value about the lock or register `jobs/x`, which the rival has. Its conflicting call ends the hold, and writes the register. */
const values: Readonly<
  Record<string, readonly [(caller: HoldfastProvider, token: number) => Promise<unknown>, (table: Table) => unknown]>
> = {
  'provider.inspect': [async (p) => (await p.inspect('jobs/x')).holders[0]?.token, (table) => holderOf(table)?.token],
  'provider.verify': [(p, token) => p.verify({ name: 'jobs/x', token }), (table) => holderOf(table) !== undefined],
  'Election.leader': [
    async (p) => (await p.createElection('jobs/x').leader()).token,
    (table) => holderOf(table)?.token ?? null,
  ],
  'Mutex.isLocked': [(p) => new Mutex(p, 'jobs/x').isLocked(), (table) => holderOf(table) !== undefined],
  'DistributedRegister.get': [
    async (p) => (await p.createRegister('jobs/x').get())?.value,
    ({ views }) => views.register('jobs/x')?.value,
  ],
  'provider.status': [async (p) => (await p.status()).members.length, () => 3],
  'provider.members': [async (p) => (await p.members()).map(({ id }) => id).join(), () => 'a,b,c'],
};

const ofValues = Object.entries(values).flatMap(([name, [read, truth]]) =>
  withLimited(name, async (world) => {
    const guard = await world.keep(world.rival.acquireLock('jobs/x'));
    const change = () =>
      world.rival
        .createRegister('jobs/x')
        .set('rival', { guard })
        .then(() => guard.release());
    return reading(
      world,
      { read: async (p) => ({ rows: one(await read(p, guard.fencingToken)) }), truth: (table) => one(truth(table)) },
      change,
    );
  }),
);

const tokensOf = (locks: readonly LockSummary[]): Rows =>
  new Map(
    locks.flatMap(({ name, holders: [holder] }) => (holder === undefined ? [] : [[name, holder.token] as const])),
  );

/** The rival holds all these locks. Its conflicting call releases one, and takes a new one. Both come early in the order. */
export async function holdingMany(
  world: SweepWorld,
  names: readonly string[],
  added: string,
): Promise<() => Promise<unknown>> {
  const { rival } = world;
  const [first] = await Promise.all(names.map((name) => world.keep(rival.acquireWriteLock(name))));
  return () => Promise.all([first?.[Symbol.asyncDispose](), world.keep(rival.acquireWriteLock(added))]);
}

export const someLocks: readonly string[] = [
  'jobs/1',
  'hidden/1',
  'hidden/2',
  'hidden/3',
  'jobs/2',
  'jobs/3',
  'jobs/4',
];

/** The token of `a/busy` changes in each of the first milliseconds, so also between the steps of one page. */
export async function keepBusy(world: SweepWorld): Promise<void> {
  if (world.traits.isLimited === true) for (const nodeId of world.nodeIds) slowDownLists(world, nodeId);
  const steal = () => world.rival.stealLock('a/busy', byRival);
  const steals = [steal()];
  await steals[0];
  world.beside(async () => {
    for (let count = 0; count < 6; count += 1) {
      steals.push(steal());
      steals.at(-1)?.catch(() => undefined);
      await world.sleep(world.conditions.delayMs[1]);
    }
    // Steals leave in order, but a follower forwards them in several packets, which the network may reorder.
    const handles = (await Promise.allSettled(steals)).flatMap((each) =>
      each.status === 'fulfilled' ? [each.value] : [],
    );
    await steals.at(-1);
    await world.keep(Promise.resolve(handles.sort((a, b) => a.fencingToken - b.fencingToken).at(-1) ?? null));
  });
}

/** A node reads a page in several steps if it hides rows. They take no virtual time by themselves, so nothing could come between. */
function slowDownLists({ cluster, conditions }: SweepWorld, nodeId: string): void {
  const [runtime, clock] = [cluster.runtime(nodeId), cluster.clock(nodeId)];
  const query = runtime.query.bind(runtime);
  runtime.query = (asked, done, ...rest) =>
    query(
      asked,
      (outcome) =>
        asked.kind === 'list' ? void clock.after(conditions.delayMs[1], () => done(outcome)) : done(outcome),
      ...rest,
    );
}

const continues = { continues: true };

const lists: readonly Scenario[] = [
  ...withLimited(
    'provider.list',
    async (world) => {
      const change = await holdingMany(world, someLocks, 'jobs/0');
      await keepBusy(world);
      await world.sleep(world.conditions.delayMs[1]);
      const read = async (p: HoldfastProvider): Promise<Answer> => {
        const { locks, appliedIndex } = await p.list();
        const rows = tokensOf(locks);
        return { rows: rows.size === locks.length ? rows : one('a lock twice'), index: appliedIndex };
      };
      return reading(
        world,
        { read, truth: ({ views }) => tokensOf(views.list().filter(({ name }) => maySee(world, name))) },
        change,
      );
    },
    continues,
  ),
  ...withLimited(
    'WebLocks.query',
    async (world) => {
      const change = await holdingMany(world, someLocks, 'jobs/0');
      const read = async (p: HoldfastProvider): Promise<Answer> => ({
        rows: new Map((await new WebLocks(p).query()).held.map(({ name }) => [name, true])),
      });
      const truth = ({ views }: Table): Rows =>
        new Map(views.list().flatMap(({ name }) => (maySee(world, name) ? [[name, true] as const] : [])));
      return reading(world, { read, truth }, change);
    },
    continues,
  ),
  ...withLimited(
    'Partitions.assignment',
    async (world) => {
      const change = await holdingMany(
        world,
        [1, 2, 3, 4].map((at) => `jobs/set/partition/${at}`),
        'jobs/set/partition/0',
      );
      const read = async (p: HoldfastProvider): Promise<Answer> => {
        const owners = (await p.createPartitions('jobs/set', 5).assignment()).filter(({ owner }) => owner !== null);
        return {
          rows: new Map(owners.map(({ index, fencingToken }) => [`jobs/set/partition/${index}`, fencingToken])),
        };
      };
      return reading(world, { read, truth: ({ views }) => tokensOf(views.list({ prefix: 'jobs/' })) }, change);
    },
    continues,
  ),
  ...withLimited(
    'provider.sessions',
    async (world) => {
      await Promise.all(world.hosts.nodes.map((node, at) => node.createLock(`node/${at}`).use(() => undefined)));
      const labelsOf = (sessions: readonly { session: number; label: string }[]): Rows =>
        new Map(sessions.map(({ session, label }) => [`${session}`, label]));
      const read = async (p: HoldfastProvider): Promise<Answer> => {
        const { sessions, appliedIndex } = await p.sessions();
        return { rows: labelsOf(sessions), index: appliedIndex };
      };
      const last = world.history.table.views.sessions().at(-1)?.session ?? 0;
      const script = reading(world, { read, truth: ({ views }) => labelsOf(views.sessions()) }, () =>
        world.rival.closeSession(last, byRival),
      );
      return { ...script, ...deniedIfLimited(world) };
    },
    continues,
  ),
  ...withLimited(
    'provider.recentLosses',
    async (world) => {
      const lose = (name: string) => world.rival.acquireLock(name).then(() => world.rival.forceRelease(name, byRival));
      await Promise.all(someLocks.map(lose));
      const read = async (): Promise<Answer> => {
        const found = await world.callerProcess.provider.recentLosses({ prefix: '', limit: 100 });
        return { rows: new Map(found?.losses.map(({ name, token }) => [name, token])) };
      };
      const truth = (): Rows =>
        new Map(
          world.history.events.flatMap(({ event, cluster }) =>
            event.kind === 'lost' && cluster === world.history.position.cluster && maySee(world, event.name)
              ? [[event.name, event.token] as const]
              : [],
          ),
        );
      return reading(world, { read, truth }, () => lose('jobs/0'));
    },
    continues,
  ),
];

const deniedIfLimited = ({ traits }: SweepWorld): Pick<Script, 'failsWith'> =>
  traits.isLimited === true ? { failsWith: 'PERMISSION_DENIED' } : {};

/** A backup shows the table at the one position in its head. The rival's new register comes first, so it shifts all others. */
const backups = withLimited(
  'provider.backup',
  async (world) => {
    const { caller, rival, history } = world;
    const write = (names: readonly string[]) =>
      rival
        .createLock('x')
        .use((guard) =>
          Promise.all(names.map((name) => rival.createRegister(name).set('written by the rival', { guard }))),
        );
    await write(['r1', 'r2', 'r3', 'r4', 'r5']);
    const samples = history.watch((table) => table.facts().others.map(factText).join('\n'));
    let pages = 0;
    world.probe.onQuery = (_, { kind }) => {
      pages += Number(kind === 'backup');
      if (kind === 'backup' && pages === 3 && !world.callerProcess.isNode)
        world.count('backup of several pages through a client');
    };
    return {
      call: () => linesOf(caller.backup()),
      rival: () => write(['r0']),
      wrongResult: ([head = '', ...lines]) => {
        const facts = lines.slice(1, -1).join('\n');
        const isTrue = samples.some(({ index, value }) => index === JSON.parse(head).index && value === facts);
        return (
          !isTrue &&
          `has ${[...facts.matchAll(/"name":"(\w+)"/g)].map(([, name]) => name)}, unlike the table at its index`
        );
      },
      ...deniedIfLimited(world),
    };
  },
  continues,
);

/** The calls that return a state of the cluster. */
export const reads: readonly Scenario[] = [...backups, ...lists, ...ofValues];
