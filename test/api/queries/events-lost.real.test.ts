import { afterAll, beforeAll, expect, it } from 'vitest';
import { Holdfast, type HoldfastClient, type HoldfastNode } from '../../../src/index.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../../support/directory.ts';
import { quick } from '../../support/quick.ts';
import { freshName, outcomeOf } from '../pair.ts';

let directory: TemporaryDirectory;
let node: HoldfastNode;
let client: HoldfastClient;
beforeAll(async () => {
  directory = temporaryDirectory();
  const limits = { keptEvents: 1_024 };
  node = await Holdfast.open({ ...quick, dataDir: directory.path, listen: '127.0.0.1:0', limits });
  client = await Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });
});
afterAll(async () => {
  await client.close();
  await node.close();
  directory.remove();
});

it.each(['node', 'client'])(
  'a slow reader at a %s gets an error instead of a backlog, and can start over',
  async (who) => {
    const provider = who === 'node' ? node : client;
    const prefix = `${freshName()}/`;
    const slow = provider.events({ prefix });
    await (await provider.acquireLock(`${prefix}first`)).release();
    const first = await slow.next();
    const handles = await Promise.all(Array.from({ length: 600 }, (_, at) => node.acquireLock(`${prefix}${at}`)));
    await Promise.all(handles.map((handle) => handle.release()));

    // Events that were already received can still be read.
    let error: unknown;
    while (error === undefined) {
      const step = await outcomeOf(slow.next());
      if (step instanceof Error) error = step;
    }
    const { appliedIndex } = await provider.list({ prefix });
    const anew = provider.events({ prefix, after: appliedIndex });
    const late = await node.acquireLock(`${prefix}late`);

    expect(first).toMatchObject({ value: { kind: 'granted' } });
    expect(error).toMatchObject({ code: 'EVENTS_LOST', firstIndex: expect.any(Number) });
    expect(await anew.next()).toMatchObject({ value: { kind: 'granted', token: late.fencingToken } });
    await late.release();
  },
);

it('events are available from the index that the error names', async () => {
  const prefix = freshName();
  const handles = await Promise.all(Array.from({ length: 700 }, (_, at) => node.acquireLock(`${prefix}${at}`)));
  await Promise.all(handles.map((handle) => handle.release()));
  const error = await outcomeOf(client.events({ after: 0 }).next());
  const firstIndex = error instanceof Error && 'firstIndex' in error ? Number(error.firstIndex) : 0;

  const { value } = await client.events({ after: firstIndex - 1 }).next();

  expect(firstIndex).toBeGreaterThan(1);
  expect(value?.index).toBeGreaterThanOrEqual(firstIndex);
});
