import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { Holdfast, type HoldfastClient, type HoldfastNode } from '../../src/index.ts';
import { outcomeOf } from '../api/pair.ts';
import { type TemporaryDirectory, temporaryDirectory } from '../support/directory.ts';
import { quick } from '../support/quick.ts';
import { pollMsMax } from '../support/waiting.ts';
import { collected } from './collected.ts';

describe('a backup', () => {
  let directory: TemporaryDirectory;
  const open: HoldfastNode[] = [];
  let clusters = 0;

  const start = async (sealed = false): Promise<HoldfastNode> => {
    clusters += 1;
    const dataDir = join(directory.path, `data-${clusters}`);
    const node = await Holdfast.open({ ...quick, dataDir, listen: '127.0.0.1:0', sealed });
    open.push(node);
    return node;
  };
  const clientOf = (node: HoldfastNode): Promise<HoldfastClient> =>
    Holdfast.connect({ endpoints: node.status().members.map(({ address }) => address) });

  beforeAll(() => {
    directory = temporaryDirectory();
  });
  afterAll(async () => {
    await Promise.all(open.map((node) => node.close()));
    directory.remove();
  });

  it('states a level that earlier releases refuse only while it has a lease or an extended hold', async () => {
    const node = await start();
    const level = async (): Promise<number> => JSON.parse((await collected(node.backup()))[0] ?? '').level;
    const sticky = await node.acquireLock('deploy', { sticky: true, maxHold: 600_000 });
    expect(node.status().level).toBeGreaterThanOrEqual(6);
    expect(await level()).toBe(2);

    await sticky.extend(600_000);
    expect(await level()).toBe(6);
    await sticky.release();
    expect(await level()).toBe(2);
    await node.createLease('order', 'seven').tryAcquire({ ttl: 600_000 });
    expect(await level()).toBe(6);
  });

  it('is restored by a client into a new cluster, with registers, limits, sticky holds and higher tokens', async () => {
    const old = await start();
    await old.changeSemaphoreLimit('pool', 7);
    const sticky = await old.acquireLock('deploy', { sticky: true, metadata: 'build 12' });
    const guard = await old.acquireLock('config');
    const before = await old.createRegister('config').set('v1', { guard });
    const ticket = sticky.ticket;
    const client = await clientOf(old);
    const lines = await collected(client.backup());
    await client.close();

    const next = await start(true);
    const other = await clientOf(next);
    const left: number[] = [];
    const pending = other.restore(lines, { wait: false, onWait: (ms) => left.push(ms) });
    await pending;

    const read = await next.createRegister('config').get();
    expect(read).toMatchObject({ value: 'v1' });
    expect(read?.version).toBeGreaterThan(before.version);
    expect((await next.inspect('pool')).limit).toBe(7);
    expect((await next.inspect('deploy')).holders).toMatchObject([{ metadata: 'build 12' }]);
    if (ticket === undefined) throw new Error('no ticket');
    const attached = await other.attachLock(ticket);
    expect(attached.fencingToken).toBeGreaterThan(guard.fencingToken);
    expect(left).toEqual([]);
    await other.close();
  });

  it('that is damaged changes nothing, and the cluster stays sealed', async () => {
    const lines = await collected((await start()).backup());
    const next = await start(true);

    const failures = [
      await outcomeOf(next.restore(lines.slice(0, -1))),
      await outcomeOf(next.restore(lines.join('\n'))),
      await outcomeOf(next.restore(lines, { wait: 1 } as never)),
    ];

    expect(failures).toMatchObject([
      { name: 'RangeError', code: 'INVALID_ARGUMENT', message: expect.stringContaining('line 3') },
      { name: 'TypeError', code: 'INVALID_ARGUMENT' },
      { name: 'TypeError', code: 'INVALID_ARGUMENT' },
    ]);
    await vi.waitFor(() => expect(next.status().isSealed).toBe(true), pollMsMax);
    await next.unseal({ wait: false });
    expect(next.status().isSealed).toBe(false);
  });

  it('is refused by a cluster that has granted something', async () => {
    const node = await start();
    await (await node.acquireLock('x')).release();

    expect(await outcomeOf(node.restore(await collected(node.backup())))).toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining('granted locks already'),
    });
  });

  it('needs valid options', async () => {
    const node = await start();

    expect(() => node.backup({ consistency: 'none' } as never)).toThrow(TypeError);
    expect(() => node.backup({ local: true } as never)).toThrow(TypeError);
  });
});
