import { type FleetProvider, Holdfast, type HoldfastNode } from 'holdfast';
import { describe, expect, it } from 'vitest';
import { leasesLevel, servedLevel } from '../../src/commands/levels.ts';
import {
  backupOf,
  type Directories,
  DirectoriesCopy,
  fleetDirectories,
  levelOf,
  plainDirectories,
  type Recorded,
  recorded,
  releases,
} from '../formats/golden.ts';
import { withRepetitions } from '../repetitions.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { isFree } from '../support/ports.ts';
import { until } from '../support/waiting.ts';

async function open(
  { addresses, limits, options: given }: Recorded,
  copy: DirectoriesCopy,
): Promise<readonly (HoldfastNode | FleetProvider)[]> {
  const ids = Object.keys(addresses);
  if (ids.length === 1) return [await Holdfast.open({ nodeId: 'a', dataDir: copy.of('a'), limits })];
  const ports = Object.values(addresses).map((address) => Number(address.split(':')[1]));
  // The addresses are stored in the data: another run of this test on the same machine may be using them.
  await until('free ports', async () => (await Promise.all(ports.map(isFree))).every((free) => free));
  const founders = given?.founders;
  return await Promise.all(
    Object.entries(addresses).map(([nodeId, listen]) => {
      // All nodes close together, so the last ones would wait in vain for a majority.
      const shared = { nodeId, dataDir: copy.of(nodeId), listen, limits, closeTimeout: 0 };
      return founders === undefined
        ? Holdfast.open({ ...shared, members: addresses })
        : Holdfast.open({ ...shared, join: 'auto', founders });
    }),
  );
}

/** Time limits go on counting, so their remaining time need only be within 50 s of the recorded one. */
const whileTimeRuns = (answer: object): object =>
  JSON.parse(JSON.stringify(answer), (key, value) => (key === 'expiresIn' ? expect.closeTo(value, -5) : value));

/** For a cluster, CI starts only the nodes that were killed. The tests in `formats/` open all directories. */
const isTried = ({ name }: Directories): boolean =>
  withRepetitions || name.endsWith('killed') || name.startsWith('one-node');

describe('nodes on the data of a release', () => {
  it.each(plainDirectories.filter(isTried))(
    'keep its holds, and continue with higher tokens: $release $name',
    async (directories) => {
      using copy = new DirectoriesCopy(directories);
      const { answers, ...cluster } = recorded(directories);
      const nodes = await open({ answers, ...cluster }, copy);
      const [node] = nodes;
      if (node === undefined) throw new Error('no node');

      // What the nodes themselves held ends as soon as each of them has said that it began anew.
      const { locks } = await until('the sessions of the release alone', async () => {
        const found = await node.list();
        return found.locks.length <= answers.locks.length && found;
      });
      expect(locks).toMatchObject(whileTimeRuns(answers.locks));
      expect((await node.sessions()).sessions).toMatchObject(answers.sessions);
      for (const [lock, inspection] of Object.entries(answers.inspections)) {
        expect(await node.inspect(lock)).toMatchObject(whileTimeRuns(inspection));
      }
      const { value, version, token } = answers.register;
      expect(await node.createRegister('kept').get()).toMatchObject({ value, version, token });
      const tokens = answers.locks.flatMap(({ holders }) => holders.map((holder) => holder.token));
      const handle = await node.acquireLock('new');
      expect(handle.fencingToken).toBeGreaterThan(Math.max(...tokens));
      expect((await node.status()).level).toBe(servedLevel);
      await handle.release();
      await Promise.all(nodes.map((each) => each.close()));
    },
  );

  it.each(fleetDirectories.filter(isTried))(
    'keep the members, holds and registers of a fleet: $release $name',
    async (directories) => {
      using copy = new DirectoriesCopy(directories);
      const cluster = recorded(directories);
      const nodes = await open(cluster, copy);
      const [node] = nodes;
      if (node === undefined) throw new Error('no node');

      expect((await node.list()).locks).toMatchObject(cluster.answers.locks);
      const { value, version, token } = cluster.answers.register;
      expect(await node.createRegister('kept').get()).toMatchObject({ value, version, token });
      expect((await node.members()).map(({ id }) => id).sort()).toEqual(Object.keys(cluster.addresses));
      expect((await node.status()).level).toBe(servedLevel);
      await Promise.all(nodes.map((each) => each.close()));
    },
  );
});

it.each(releases.filter((release) => release !== '0.1.0'))(
  'restores a backup of release %s with its registers and sticky holds, and continues with higher tokens',
  async (release) => {
    const { answers } = recorded({ release, name: 'one-node-stopped' });
    using directory = temporaryDirectory();
    await using node = await Holdfast.open({ nodeId: 'a', dataDir: directory.path, sealed: true });

    await node.restore(backupOf(release), { wait: false });

    const { value, version, token } = answers.register;
    const restored = await node.createRegister('kept').get();
    expect(restored).toMatchObject({ value, token });
    expect(restored?.version).toBeGreaterThan(version);
    const { locks } = await node.list();
    expect(locks.filter(({ holders }) => holders.length > 0).map(({ name }) => name)).toEqual([
      'deploy',
      ...(levelOf[release] >= leasesLevel ? ['extended', 'lease/extended', 'lease/kept', 'orphaned'] : []),
      'pool',
      'rows',
      'sticky',
    ]);
    const tokens = answers.locks.flatMap(({ holders }) => holders.map((holder) => holder.token));
    expect((await node.acquireLock('new')).fencingToken).toBeGreaterThan(Math.max(...tokens));
    expect(node.status().level).toBe(servedLevel);
  },
);
