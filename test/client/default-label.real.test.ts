import { hostname } from 'node:os';
import { basename } from 'node:path';
import { expect, it } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { temporaryDirectory } from '../support/directory.ts';
import { freeAddress } from '../support/ports.ts';

it.each([false, true])(
  'a client is named after its program, host and process, but not in metrics (thread: %s)',
  async (thread) => {
    using directory = temporaryDirectory();
    const listen = await freeAddress();
    await using node = await Holdfast.open({ dataDir: directory.path, listen });
    await using client = await Holdfast.connect({ endpoints: [listen], thread });

    await client.acquireLock('job');

    const { holders } = await node.inspect('job');
    expect(holders[0]?.label).toBe(`${basename(process.argv[1] ?? '')}@${hostname()}:${process.pid}`);
    expect(await client.metrics()).toMatch(/client="client(-\d+)?"/);
    expect(await client.metrics()).not.toContain(`:${process.pid}`);
  },
);
