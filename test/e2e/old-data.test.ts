import { createServer } from 'node:net';
import { Holdfast, type HoldfastNode } from 'holdfast';
import { describe, expect, it } from 'vitest';
import { DirectoriesCopy, type DirectoriesName, type Recorded, recorded } from '../formats/golden.ts';
import { until } from './waiting.ts';

/** The addresses are stored in the data: another run of this test on the same machine may be using them. */
const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: '127.0.0.1', port }, () => server.close(() => resolve(true)));
  });

async function open({ addresses, limits }: Recorded, copy: DirectoriesCopy): Promise<readonly HoldfastNode[]> {
  const ids = Object.keys(addresses);
  if (ids.length === 1) return [await Holdfast.open({ nodeId: 'a', dataDir: copy.of('a'), limits })];
  const ports = Object.values(addresses).map((address) => Number(address.split(':')[1]));
  await until('free ports', async () => (await Promise.all(ports.map(isFree))).every((free) => free), 60_000);
  const options = { members: addresses, limits };
  return await Promise.all(
    ids.map((nodeId) => Holdfast.open({ nodeId, dataDir: copy.of(nodeId), listen: addresses[nodeId], ...options })),
  );
}

const names: readonly DirectoriesName[] = [
  'one-node-killed',
  'one-node-stopped',
  'three-nodes-killed',
  'three-nodes-stopped',
];

describe('nodes on the data of release 0.1.0', () => {
  it.each(names)('keep its holds, and continue with higher tokens: %s', async (name) => {
    using copy = new DirectoriesCopy(name);
    const { answers, ...cluster } = recorded(name);
    const nodes = await open({ answers, ...cluster }, copy);
    const [node] = nodes;
    if (node === undefined) throw new Error('no node');

    // What the nodes themselves held ends as soon as each of them has said that it began anew.
    const { locks } = await until('the sessions of the release alone', async () => {
      const found = await node.list();
      return found.locks.length <= answers.locks.length && found;
    });
    expect(locks).toMatchObject(answers.locks);
    expect((await node.sessions()).sessions).toMatchObject(answers.sessions);
    for (const [lock, inspection] of Object.entries(answers.inspections)) {
      expect(await node.inspect(lock)).toMatchObject(inspection);
    }
    const { value, version, token } = answers.register;
    expect(await node.createRegister('kept').get()).toMatchObject({ value, version, token });
    const tokens = answers.locks.flatMap(({ holders }) => holders.map((holder) => holder.token));
    const handle = await node.acquireLock('new');
    expect(handle.fencingToken).toBeGreaterThan(Math.max(...tokens));
    await handle.release();
    await Promise.all(nodes.map((each) => each.close()));
  });
});
