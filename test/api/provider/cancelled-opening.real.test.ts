import { AsyncLocalStorage } from 'node:async_hooks';
import { getEventListeners } from 'node:events';
import type { inspect } from 'node:util';
import { afterAll, describe, expect, expectTypeOf, it } from 'vitest';
import { opening } from '../../../src/api/provider/index.ts';
import {
  type FleetProvider,
  Holdfast,
  type HoldfastClient,
  type HoldfastNode,
  type HoldfastProvider,
  type LockProvider,
} from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freePorts } from '../../support/ports.ts';

const root = temporaryDirectory({ removedBy: afterAll }).path;

const newDir = (): string => temporaryDirectory({ parent: root }).path;

/** A logger that aborts the signal at the first message with this text. */
function abortAt(text: string) {
  const stop = new AbortController();
  const log = (_: object, message: string): void => {
    if (message.includes(text)) stop.abort('why');
  };
  return { signal: stop.signal, logger: { debug: log, info: log, warn: log, error: log } };
}

const cancelled = { code: 'CANCELLED', outcome: 'not-applied', cause: 'why' };

describe('a signal that aborts', () => {
  it.each(['embedded', 'shared', 'joining'])('ends open of a lonely %s node, and frees its resources', async (kind) => {
    const [a = '', b = '', c = ''] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const members = { a, b, c };
    const own = { dataDir: newDir(), nodeId: 'a', listen: a };
    const options = { ...own, ...abortAt('node a starts') };
    const opened: Promise<unknown> =
      kind === 'joining'
        ? Holdfast.open({ ...options, join: 'auto', founders: members })
        : kind === 'shared'
          ? Holdfast.open({ ...options, members, shared: true })
          : Holdfast.open({ ...options, members });
    await expect(opened).rejects.toMatchObject(cancelled);
    const next = Holdfast.open({ ...own, members, readyTimeout: 1, dataDirTimeout: 5_000 });
    await expect(next).rejects.toMatchObject({ code: 'NOT_READY' });
  });

  it('ends the wait for a data directory', async () => {
    const dataDir = newDir();
    await using _first = await Holdfast.open({ dataDir });
    const second = Holdfast.open({ dataDir, dataDirTimeout: 3_600_000, ...abortAt('waits up to') });
    await expect(second).rejects.toMatchObject(cancelled);
  });

  it('ends connect', async () => {
    const endpoints = (await freePorts(1)).map((port) => `127.0.0.1:${port}`);
    await expect(Holdfast.connect({ endpoints, ...abortAt('a link to a node ended') })).rejects.toMatchObject(
      cancelled,
    );
    await expect(Holdfast.connect({ endpoints, signal: AbortSignal.abort('why') })).rejects.toMatchObject(cancelled);
  });

  it('has no effect on an open provider', async () => {
    const stop = new AbortController();
    await using node = await Holdfast.open({ dataDir: newDir(), signal: stop.signal });
    expect(getEventListeners(stop.signal, 'abort')).toEqual([]);
    stop.abort();
    expect((await node.acquireLock('x')).isHeld).toBe(true);
  });

  it('closes a provider that has opened at the same moment', async () => {
    const stop = new AbortController();
    const closed: string[] = [];
    const open = async () => {
      stop.abort('why');
      return { close: async () => void closed.push('closed') };
    };
    await expect(opening({ signal: stop.signal, what: 'open' }, open)).rejects.toMatchObject(cancelled);
    expect(closed).toEqual(['closed']);
  });
});

it('a connection does not keep the async context of the call that opened it', async () => {
  await using node = await Holdfast.open({ dataDir: newDir(), listen: '127.0.0.1:0' });
  const storage = new AsyncLocalStorage<string>();
  const seen = new Set<unknown>();
  const log = (): void => void seen.add(storage.getStore());
  const endpoints = node.status().members.map(({ address }) => address);
  const logger = { debug: log, info: log, warn: log, error: log };
  await using _client = await storage.run('caller', () => Holdfast.connect({ endpoints, logger }));
  expect([...seen]).toEqual([undefined]);
});

it('HoldfastProvider has exactly what nodes, clients and fleet providers have in common', () => {
  type AnyProvider = HoldfastNode | HoldfastClient | FleetProvider;
  type Internal = 'isWaiting' | 'recentLosses' | 'askCheckup' | 'dismissLargeCrowd' | typeof inspect.custom;
  expectTypeOf<keyof HoldfastProvider>().toEqualTypeOf<Exclude<keyof AnyProvider, Internal>>();
  expectTypeOf<AnyProvider>().toExtend<HoldfastProvider>();
  expectTypeOf<HoldfastProvider>().toExtend<LockProvider>();
});
